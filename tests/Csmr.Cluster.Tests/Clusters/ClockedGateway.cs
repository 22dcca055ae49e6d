using System.Collections.Concurrent;
using System.Text;
using Csmr.Calls;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains;
using Csmr.Grains.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Clusters;

/// <summary>The code of a gateway without a silo. Its groups are in memory, and its time passes only when the test moves it.</summary>
internal sealed class ClockedGateway : IDisposable
{
    private readonly ApplicationLifetime _lifetime = new(NullLogger<ApplicationLifetime>.Instance);
    private readonly Dictionary<GroupId, Leader> _leaders;
    private readonly Plan _plan;
    private readonly Ticker _ticker;
    private readonly GroupClient _groups;
    private readonly CallRunner _runner;

    public ClockedGateway(string manifest, GatewayOptions options, params IEnumerable<IStateMachineType> machines)
    {
        var plan = _plan = SamplePlan.OfText(manifest, machines);
        _leaders = plan.Groups.ToDictionary(
            static group => group.Id, group => new Leader(new MemoryGroup(group, 0, (_, _, _) => { }), Clock));
        Locations = new KnownLocations(plan);
        _ticker = new Ticker(Options.Create(new ReplicaOptions()), Clock);
        _groups = FakeReplicas.ClientOf(plan, Locations, _ticker, _lifetime, group => _leaders[group], options, Clock);
        _runner = new CallRunner(plan, _groups, Locations, Options.Create(options), Clock, new SiloLevelInMemory(), Start);
    }

    public WatchedClock Clock { get; } = new();

    public KnownLocations Locations { get; }

    public GatewayStart Start { get; } = new();

    public CallRunner Runner => _runner;

    public Leader this[string group] => _leaders[new GroupId(group)];

    public Task<InvocationReply> CallAsync(
        string operation, string arguments, int timeoutMs = 60_000, string? waitWhile = null, string? key = null)
    {
        var request = new InvocationRequest { Operation = operation, Arguments = Encoding.UTF8.GetBytes(arguments), IdempotencyKey = key };
        return _runner.InvokeAsync(request with { TimeoutMs = timeoutMs, WaitWhile = waitWhile }).AsTask().WaitAsync(Until.Limit);
    }

    /// <summary>Counts the places that a call would take.</summary>
    public int CountPlaces(string operation, string arguments, int servers)
    {
        var options = new GatewayOptions();
        var binder = new CallBinder(_plan, Locations, options.Limits, Clock) { Level = new SiloLevelInMemory() };
        var request = new InvocationRequest { Operation = operation, Arguments = Encoding.UTF8.GetBytes(arguments) }.ToCallRequest(null, options);
        Assert.True(binder.TryFind(request, out var found, out var refusal), refusal.Message);
        Assert.True(binder.TryBind(found, request, CancellationToken.None, out var call, out refusal), refusal.Message);
        return new WideCalls(_groups, servers, Clock).CountPlaces(call);
    }

    /// <summary>A new gateway makes its first atomic request anew when the leaders have told their levels.</summary>
    public async Task FindLeadersAsync()
    {
        foreach (var group in _groups.All)
        {
            await group.Leaders.FindAsync(Until.Limit);
        }
    }

    /// <summary>Makes the gateway believe that 1,000 commands wait for a group, which answers one in a second.</summary>
    public void Overload(string group)
    {
        // A sweep would count the commands that really wait.
        _ticker.Dispose();
        var limit = _groups[new GroupId(group)].GetLimit(isOrdered: true);
        var waiting = Enumerable.Range(0, 1_000).Select(_ => limit.Arrive()).ToArray();
        foreach (var answered in waiting[..3])
        {
            Clock.Advance(1_000);
            answered.NoteAnswer();
        }
    }

    public void Dispose()
    {
        _lifetime.StopApplication();
        _groups.Dispose();
        _ticker.Dispose();
    }

    /// <summary>A clock that tells when the gateway has begun to wait.</summary>
    internal sealed class WatchedClock : FakeTimeProvider
    {
        private readonly ConcurrentDictionary<TimeSpan, bool> _timers = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            _timers[dueTime] = true;
            return timer;
        }

        /// <summary>Ends when a timer of this length was started since the last such call.</summary>
        public Task UntilTimerAsync(int ms) =>
            Until.TrueAsync(() => _timers.TryRemove(TimeSpan.FromMilliseconds(ms), out _), $"the gateway waits for {ms} ms");

        public void Advance(int ms) => Advance(TimeSpan.FromMilliseconds(ms));
    }

    /// <summary>Executes what it gets at once, and tells all watchers of each batch of commands.</summary>
    internal sealed class Leader(MemoryGroup group, TimeProvider clock) : FakeReplica
    {
        private readonly Lock _lock = new();
        private TaskCompletionSource<GroupReply> _written = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _batches;
        private int _watches;

        /// <summary>Whether its answers to commands and reads are lost.</summary>
        public bool IsSendAgain { get; set; }

        /// <summary>If it is set, it gets the next batch of commands in the group's place, and the gateway gets a time-out.</summary>
        public TaskCompletionSource<byte[]>? Delayed { get; set; }

        public int Level { get; set; } = Levels.Newest;

        public Shortage? Shortage { get; set; }

        public long LargestRow { get; set; }

        public long OpenAnswerBytes
        {
            get
            {
                lock (_lock)
                {
                    return MemoryUsage.Of(group.Machine).OpenAnswers;
                }
            }
        }

        public int Batches => Volatile.Read(ref _batches);

        public int Watches => Volatile.Read(ref _watches);

        private long NowMs => clock.GetUtcNow().ToUnixTimeMilliseconds();

        public override Task<ReplicaStatus> StatusAsync(bool withDigest) => Task.FromResult(new ReplicaStatus
        {
            Replica = 0,
            Role = "leader",
            IsServing = true,
            Level = Level,
            TimeMs = NowMs,
            Shortage = Shortage,
            LargestRow = LargestRow,
        });

        public override Task<GroupReply> AwaitAsync(byte[] ids)
        {
            lock (_lock)
            {
                var writer = new WireWriter();
                foreach (var id in CommandBatch.ReadIds(ids))
                {
                    CommandBatch.WriteReply(group.Machine.Find(id) ?? CommandReply.Of(CommandReplyKind.SendAgain), writer);
                }

                return Task.FromResult(GroupReply.Answered(writer.ToArray(), NowMs));
            }
        }

        public override Task<GroupReply> ProposeAsync(byte[] batch) =>
            Delayed?.TrySetResult(batch) == true ? throw new TimeoutException() : AnswerAsync(() => Apply(batch));

        public override Task<GroupReply> ReadAsync(byte[] batch) => AnswerAsync(() => group.Machine.Read(batch, NowMs));

        public override Task<GroupReply> WatchAsync(byte[] watch)
        {
            lock (_lock)
            {
                _watches++;
                return _written.Task;
            }
        }

        public override Task<GroupReply> AwaitTurnAsync(byte[] watch, long waitedMs, CancellationToken gone) => WatchAsync(watch);

        private byte[] Apply(byte[] batch)
        {
            var (replies, written) = (group.Apply(batch), _written);
            _written = new(TaskCreationOptions.RunContinuationsAsynchronously);
            written.SetResult(GroupReply.Answered([], NowMs));
            return replies;
        }

        private Task<GroupReply> AnswerAsync(Func<byte[]> execute)
        {
            lock (_lock)
            {
                group.Advance(NowMs);
                var (reply, isSendAgain) = (GroupReply.Answered(execute(), NowMs) with { Shortage = Shortage }, IsSendAgain);
                _batches++;
                return isSendAgain ? new TaskCompletionSource<GroupReply>().Task : Task.FromResult(reply);
            }
        }
    }
}
