using Csmr.Calls;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Composition.Plans;
using Csmr.Grains;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>What the one client of the groups makes of their replies: each group answers by a script.</summary>
public sealed class GroupClientTests : IDisposable
{
    private static readonly GroupId Kv = new("kv");
    private static readonly GroupId Events = new("events");
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(1);

    private readonly Ticker _ticker = new(Options.Create(new ReplicaOptions()), TimeProvider.System);
    private readonly KnownLocations _locations = new(Plans.WithLook());
    private readonly Dictionary<GroupId, ScriptedLeader> _leaders = new() { [Kv] = new ScriptedLeader(), [Events] = new ScriptedLeader() };
    private readonly GroupClient _groups;

    public GroupClientTests() => _groups = FakeReplicas.ClientOf(
        Plans.Store(), _locations, _ticker, new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance), group => _leaders[group]);

    public void Dispose()
    {
        _groups.Dispose();
        _ticker.Dispose();
    }

    [Fact]
    public async Task SendForJob_GroupHasNoRoomAtFirst_SendsTheSameCommandUntilItHas()
    {
        _leaders[Kv].Say(CommandReplyKind.SessionsFull, CommandReplyKind.Moved, CommandReplyKind.Executed);
        var result = await _groups.SendForJobAsync(Kv, CommandOf(7), Kept, TimeSpan.FromSeconds(30));
        Assert.Equal((GroupResultKind.Answered, Kv), (result.Kind, result.Location.Group));
        Assert.Equal([7L, 7L, 7L], _leaders[Kv].Commands.Select(static command => command.Id.Sequence));
    }

    [Fact]
    public async Task SendForJob_GroupRefusesForGood_SendsNothingMore()
    {
        _leaders[Kv].Say(CommandReplyKind.IdReused);
        var result = await _groups.SendForJobAsync(Kv, CommandOf(7), Kept, TimeSpan.FromSeconds(30));
        Assert.Equal((GroupResultKind.NotExecuted, NotExecutedReason.IdReused), (result.Kind, result.Reason));
        Assert.Single(_leaders[Kv].Commands);
    }

    [Fact]
    public async Task SendToAll_OneGroupHasTakenIt_TheOtherIsAskedUntilItHasRoom()
    {
        _leaders[Kv].Say(CommandReplyKind.SessionsFull, CommandReplyKind.SessionsFull, CommandReplyKind.Executed);
        var results = await SendToAllAsync(static () => { });
        Assert.All(results, static result => Assert.Equal(GroupResultKind.Answered, result.Kind));
        Assert.Equal((1, 3), (_leaders[Events].Commands.Count, _leaders[Kv].Commands.Count));
    }

    [Fact]
    public async Task SendToAll_NoGroupHasRoom_IsRefusedAtOnce()
    {
        _leaders[Kv].Say(CommandReplyKind.SessionsFull);
        _leaders[Events].Say(CommandReplyKind.SessionsFull);
        var results = await SendToAllAsync(static () => { });
        Assert.All(results, static result => Assert.Equal((GroupResultKind.NotExecuted, NotExecutedReason.Full), (result.Kind, result.Reason)));
        Assert.Equal((1, 1), (_leaders[Events].Commands.Count, _leaders[Kv].Commands.Count));
    }

    [Fact]
    public async Task SendToAll_KeysWereMoved_LearnsWhereAndSendsANewRequest()
    {
        _leaders[Kv].Moved = MovedKeys.MakeReply(Kv, new KeyRangeLocation("", null, 1, Events, []));
        _leaders[Kv].Say(CommandReplyKind.Moved, CommandReplyKind.Executed);
        var built = new List<GroupId>();
        var results = await SendToAllAsync(() => built.Add(_locations.Find(Kv, "k").Group));
        Assert.All(results, static result => Assert.Equal(GroupResultKind.Answered, result.Kind));
        Assert.Equal([Kv, Events], built);
    }

    [Theory]
    [InlineData(NotExecutedReason.Expired, GroupResultKind.Unknown)]
    [InlineData(NotExecutedReason.Full, GroupResultKind.Unknown)]
    [InlineData(NotExecutedReason.IdReused, GroupResultKind.NotExecuted)]
    internal void AfterTries_AnEarlierTryMayHaveRun_NoRefusalTakesThatBack(NotExecutedReason reason, GroupResultKind kind)
    {
        var refused = GroupResult.NotExecuted(reason);
        Assert.Equal((GroupResultKind.NotExecuted, kind), (refused.AfterTries(mayHaveRun: false).Kind, refused.AfterTries(mayHaveRun: true).Kind));
    }

    [Fact]
    public void AfterTries_TheResultMayBeTheCallsOwn_IsNotCalledReplayed()
    {
        var replayed = GroupResult.Of(new CommandReply(CommandReplyKind.Replayed, new Slot(1), Outcome.Done()));
        Assert.Equal((true, false), (replayed.AfterTries(mayHaveRun: false).IsReplayed, replayed.AfterTries(mayHaveRun: true).IsReplayed));
    }

    private static Command CommandOf(long sequence) => new(new RequestId(new SessionId(1, 1), sequence), 0, 0, IsCallerSession: false, new byte[8]);

    private Task<GroupResult[]> SendToAllAsync(Action onBuild)
    {
        var sequence = 0;
        var operation = Plans.Store().Operations[0];
        var call = new Call(
            operation, new PlanRun(operation, new Value[operation.Parameters.Count]), isExplained: false, TimeProvider.System)
        {
            Identity = default,
            Deadline = Deadline.After(TimeSpan.FromSeconds(30), TimeProvider.System),
        };
        return _groups.SendToAllAsync(call, () =>
        {
            onBuild();
            return new CompositeRequest([Events, Kv], CommandOf(++sequence), Kept, []) { Program = call.Run.Call.Program };
        });
    }

    /// <summary>Leads its group, and replies by a script; with "executed" when that is over.</summary>
    private sealed class ScriptedLeader : FakeReplica
    {
        private readonly Queue<CommandReplyKind> _script = new();

        public List<Command> Commands { get; } = [];

        /// <summary>Where keys are, for a reply that says so; "about to be moved" without it.</summary>
        public CommandReply? Moved { get; set; }

        public void Say(params CommandReplyKind[] kinds) => Array.ForEach(kinds, _script.Enqueue);

        public override Task<ReplicaStatus> StatusAsync(bool withDigest) => Task.FromResult(Leading with { TimeMs = 1_000_000 });

        public override Task<GroupReply> ProposeAsync(byte[] batch)
        {
            var writer = new WireWriter();
            foreach (var command in CommandBatch.Read(batch))
            {
                Commands.Add(command);
                var kind = _script.TryDequeue(out var next) ? next : CommandReplyKind.Executed;
                CommandBatch.WriteReply(
                    kind == CommandReplyKind.Moved && Moved is { } moved ? moved : new CommandReply(kind, new Slot(1), kind == CommandReplyKind.Executed ? Outcome.Done() : null), writer);
            }

            return Task.FromResult(GroupReply.Answered(writer.ToArray(), 1_000_000));
        }
    }
}
