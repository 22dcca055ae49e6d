using System.Collections.Immutable;
using System.Net;
using System.Reflection;
using System.Text;
using Csmr.Calls;
using Csmr.Client;
using Csmr.Grains;
using Csmr.Grains.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>What a gateway sends for a call and says of its end, over groups that answer what a test wants.</summary>
public sealed class CallRunnerTests : IDisposable
{
    private const long TimeMs = 1_000_000_000_000;
    private const string Put = """{"key": "a", "value": 1}""";

    private readonly ServiceProvider _services;
    private readonly Ticker _ticker = new(Options.Create(new ReplicaOptions()), TimeProvider.System);
    private readonly ApplicationLifetime _lifetime = new(NullLogger<ApplicationLifetime>.Instance);
    private readonly GroupClient _groups;
    private readonly CallRunner _runner;
    private readonly List<Command> _commands = [];
    private Queue<CommandReplyKind> _kinds = new();
    private bool _isReadOrdered;
    private bool _isSilent;

    public CallRunnerTests()
    {
        var plan = Plans.WithLook();
        var silo = SiloAddress.New(IPAddress.Loopback, 1, 1);
        var members = ImmutableDictionary<SiloAddress, ClusterMember>.Empty.Add(silo, new ClusterMember(silo, SiloStatus.Active, "n1"));
        var snapshot = new ClusterMembershipSnapshot(members, new MembershipVersion(1));
        var leader = Scripted.Make<IPaxosLogGrain>(Answer);
        _services = new ServiceCollection().AddSingleton(Scripted.Make<IClusterMembershipService>((_, _) => snapshot)).BuildServiceProvider();
        var options = Options.Create(new GatewayOptions { StopGrace = TimeSpan.Zero });
        var locations = new KnownLocations(plan);
        _groups = new GroupClient(plan, new SiloMap(_services), Scripted.Make<IGrainFactory>((_, _) => leader), locations, options, TimeProvider.System, _ticker, _lifetime);
        _runner = new CallRunner(plan, _groups, locations, options, TimeProvider.System, new SiloLevelInMemory(), new GatewayStart());
    }

    public void Dispose()
    {
        _groups.Dispose();
        _ticker.Dispose();
        _services.Dispose();
    }

    [Fact]
    public async Task Key_OfEachCaller_IsItsOwn()
    {
        foreach (var (caller, key) in new[] { (null, "1"), ("a", "1"), ("b", "1"), ("a1", "1"), ("a", "11"), (null, "a1"), ("a", "1"), (null, "1") })
        {
            await _runner.InvokeAsync(RequestOf("put", Put, key), caller, TestContext.Current.CancellationToken);
        }

        var sessions = _commands.Select(static command => command.Id.Session).ToArray();
        Assert.Equal(6, sessions.Distinct().Count());
        Assert.Equal((sessions[1], sessions[0]), (sessions[6], sessions[7]));
    }

    /// <summary>Gateways of two builds, or a build and its successor, must take a key for the same request.</summary>
    [Theory]
    [InlineData(null, "2427e2cbada4d1d56e83bc160c9c3aba")]
    [InlineData("shop", "09ee9ab88347ee55e46cb640ffd0045e")]
    public async Task Key_IsTheSameSessionInEveryBuild(string? caller, string session)
    {
        await _runner.InvokeAsync(RequestOf("put", Put, "order-17"), caller, TestContext.Current.CancellationToken);
        Assert.Equal(session, Assert.Single(_commands).Id.Session.ToString());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("key")]
    public async Task Expiry_ThatTheCallerNames_IsTheCommands(string? key)
    {
        _kinds = new([CommandReplyKind.Expired]);
        var reply = await InvokeAsync("put", Put, key, expiresAtMs: 5);

        // Where there is no key there was no earlier try.
        Assert.Equal((CallStatus.Expired, key is null ? Certainty.NotDone : Certainty.Unknown), (reply.Status, reply.Certainty));
        Assert.Equal(5, Assert.Single(_commands).ExpiresAtMs);
    }

    [Fact]
    public async Task Result_OfACallWithAKey_IsKeptForAnHour_WhateverItsTimeOut()
    {
        await InvokeAsync("put", Put, "first");
        await InvokeAsync("put", Put, "second", timeoutMs: 1_000);
        Assert.InRange(_commands[1].ExpiresAtMs - TimeMs, 3_600_000, 3_660_000);
    }

    /// <summary>No repetition would bring another answer.</summary>
    [Theory]
    [InlineData(CommandReplyKind.Executed)]
    [InlineData(CommandReplyKind.Replayed)]
    public async Task KeyOfAnotherRequest_MetAfterTheFirstStep_IsSaidToBeOne(CommandReplyKind first)
    {
        _kinds = new([first, CommandReplyKind.IdReused, CommandReplyKind.IdReused]);
        var reply = await InvokeAsync("record", Put, "key");
        Assert.Equal((CallStatus.KeyReused, Certainty.Done), (reply.Status, reply.Certainty));
        Assert.Equal(["put:done", "event:not-done"], reply.Steps.Select(static step => $"{step.Step}:{step.State}"));
    }

    [Fact]
    public async Task Read_ThatMustBeOrdered_IsNotKeptUnderItsKey()
    {
        _isReadOrdered = true;
        await InvokeAsync("get", """{"key": "a"}""", "key");
        await InvokeAsync("get", """{"key": "a"}""", "key", expiresAtMs: 5);
        Assert.Equal(2, _commands.Select(static command => command.Id).Distinct().Count());
        Assert.All(_commands, static command => Assert.True(GatewayMark.IsOn(command.Id.Session) && command.ExpiresAtMs > TimeMs));
    }

    /// <summary>A silo that stops waits for the calls of Orleans clients, and whoever has a call under way wants an answer.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Call_IsUnderWayWhenTheSiloStops_IsAnsweredWithWhatIsKnown(bool isOrdered)
    {
        _isSilent = true;
        var (put, get) = (CallAsync("put", Put), CallAsync("get", """{"key": "a"}"""));
        await Until.TrueAsync(() => _commands.Count > 0, "the command is sent");
        if (isOrdered)
        {
            _lifetime.StopApplication();
        }
        else
        {
            _groups.Dispose();
        }

        Assert.Equal((CallStatus.OutcomeUnknown, Certainty.Unknown), await put);
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), await get);
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), await CallAsync("get", """{"key": "a"}"""));

        // Long before its own time is over.
        async Task<(CallStatus, Certainty)> CallAsync(string operation, string arguments)
        {
            var reply = await InvokeAsync(operation, arguments, key: null, timeoutMs: 60_000).WaitAsync(TimeSpan.FromSeconds(30));
            return (reply.Status, reply.Certainty);
        }
    }

    /// <summary>The group that has not said what became of the first try may have taken it, whatever it says to the next ones.</summary>
    [Fact]
    public async Task AtomicCall_IsRefusedAfterATryOfUnknownOutcome_IsUnknown()
    {
        _kinds = new([CommandReplyKind.SendAgain, .. Enumerable.Repeat(CommandReplyKind.SessionsFull, 10_000)]);
        var reply = await InvokeAsync("record-atomic", """{"key": "a", "value": 1}""", key: "key", timeoutMs: 1_000);
        Assert.Equal(Certainty.Unknown, reply.Certainty);
    }

    /// <summary>It is ordered among the operations of several groups, and there nobody says what became of it: whatever did, it has changed nothing.</summary>
    [Theory]
    [InlineData("get")]
    [InlineData("look-atomic")]
    public async Task Read_ThatMustBeOrdered_AndIsNotAnswered_IsNotDone(string operation)
    {
        _isReadOrdered = _isSilent = true;
        var reply = await InvokeAsync(operation, """{"key": "a"}""", key: null, timeoutMs: 1_000);
        Assert.NotEmpty(_commands);
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (reply.Status, reply.Certainty));
        Assert.Contains("try again", reply.Message, StringComparison.Ordinal);
    }

    /// <summary>An update that only looks can be asked again, with a key too. After it, a composite operation has changed nothing yet.</summary>
    [Theory]
    [InlineData(null)]
    [InlineData("key")]
    public async Task UpdateThatChangesNothing_IsNeverOfUnknownOutcome(string? key)
    {
        _kinds = new([CommandReplyKind.Executed, .. Enumerable.Repeat(CommandReplyKind.SessionsFull, 10_000)]);
        var fenced = await InvokeAsync("fenced", Put, key, timeoutMs: 1_000);
        Assert.Equal((CallStatus.Overloaded, Certainty.NotDone), (fenced.Status, fenced.Certainty));
        Assert.Equal(["check:done", "call:not-done"], fenced.Steps.Select(static step => $"{step.Step}:{step.State}"));

        _isSilent = true;
        var query = await InvokeAsync("query", """{"key": "a"}""", key, timeoutMs: 1_000);
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (query.Status, query.Certainty));
        Assert.Contains("try again", query.Message, StringComparison.Ordinal);

        // An earlier try with the same key may have put it.
        fenced = await InvokeAsync("fenced", Put, key, timeoutMs: 1_000);
        Assert.Equal(key is null ? Certainty.NotDone : Certainty.Unknown, fenced.Certainty);
    }

    private async Task<InvocationReply> InvokeAsync(string operation, string arguments, string? key, long expiresAtMs = 0, int timeoutMs = 20_000) =>
        await _runner.InvokeAsync(RequestOf(operation, arguments, key, expiresAtMs, timeoutMs));

    private static InvocationRequest RequestOf(string operation, string arguments, string? key, long expiresAtMs = 0, int timeoutMs = 20_000) => new()
    {
        Operation = operation,
        Arguments = Encoding.UTF8.GetBytes(arguments),
        IdempotencyKey = key,
        ExpiresAtMs = expiresAtMs,
        TimeoutMs = timeoutMs,
    };

    // One call at a time is made here, so one command or read comes at a time.
    private object Answer(string method, object?[] arguments)
    {
        if (method == nameof(IPaxosLogGrain.StatusAsync))
        {
            return Task.FromResult(FakeReplica.Leading with { TimeMs = TimeMs });
        }

        var kind = CommandReplyKind.Executed;
        if (method == nameof(IPaxosLogGrain.ProposeAsync))
        {
            // An atomic call comes to its groups at the same time.
            lock (_commands)
            {
                _commands.Add(Assert.Single(CommandBatch.Read((byte[])arguments[0]!)));
                kind = _kinds.TryDequeue(out var next) ? next : kind;
            }
        }
        else if (_isReadOrdered)
        {
            kind = CommandReplyKind.MustBeOrdered;
        }

        if (_isSilent && (!_isReadOrdered || method == nameof(IPaxosLogGrain.ProposeAsync)))
        {
            return new TaskCompletionSource<GroupReply>().Task;
        }

        var writer = new WireWriter();
        var isAnswered = kind is CommandReplyKind.Executed or CommandReplyKind.Replayed;
        CommandBatch.WriteReply(new CommandReply(kind, new Slot(1), isAnswered ? Outcome.Done(Value.Of(true), Value.Of(1)) : null), writer);
        return Task.FromResult(GroupReply.Answered(writer.ToArray(), TimeMs));
    }

    // The interfaces have some twenty methods, of which a gateway needs three.
    private class Scripted : DispatchProxy
    {
        private Func<string, object?[], object?> _answer = null!;

        public static T Make<T>(Func<string, object?[], object?> answer)
            where T : class
        {
            var made = Create<T, Scripted>();
            ((Scripted)(object)made)._answer = answer;
            return made;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _answer(targetMethod!.Name, args ?? []);
    }
}
