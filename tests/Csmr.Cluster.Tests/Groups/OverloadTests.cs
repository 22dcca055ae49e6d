using System.Text;
using Csmr.Calls;
using Csmr.Client;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>More waits than is taken.</summary>
public sealed class OverloadTests
{
    private const int WaitingMax = 8;

    private const int PatienceMs = 10_000;

    [Fact]
    public async Task Calls_BeyondTheBound_AreRefusedAtOnceAndNotDone()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(
            Plans.Store(),
            silo => silo.Services.Configure<GatewayOptions>(options => (options.WaitingMax, options.FlightsMax, options.BatchCommandsMax) = (WaitingMax, 1, 1)));
        await cluster.StopSiloAsync("n1");
        await cluster.StopSiloAsync("n2");

        // A leader that is only slow to answer would still take a call, and a call that was sent anywhere may get no answer in time.
        var kv = new GroupId("kv");
        await Until.TrueAsync(
            async () => (await cluster.View.GetGroupAsync(kv))!.Replicas.Any(static replica => replica is { Node: "n3", Status.Role: not "leader" }),
            "the last replica says that it does not lead");
        var leaders = cluster.ServicesOf("gateway").GetRequiredService<GroupClient>()[kv].Leaders;
        await Until.TrueAsync(() => leaders.Known is null, "the gateway notices that the group has no leader");

        // One flies (and finds no leader), as many as the bound wait, the rest is refused.
        var calls = Enumerable.Range(0, 4 * WaitingMax).Select(i => cluster.CallAsync("put", $$"""{"key": "k{{i}}", "value": 1}""", timeoutMs: 3000)).ToArray();
        var replies = await Task.WhenAll(calls);

        var refused = replies.Where(reply => reply.Status == CallStatus.Overloaded).ToArray();
        Assert.True(refused.Length >= (3 * WaitingMax) - 2, $"{refused.Length} calls were refused");
        Assert.All(refused, reply => Assert.True(reply is { Certainty: Certainty.NotDone, RetryAfterMs: > 0 }));
        Assert.All(replies.Except(refused), reply => Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (reply.Status, reply.Certainty)));
    }

    /// <summary>Each group would take it into its log several times.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task AtomicCall_TooLargeInAllItsSteps_IsNotDone()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), static silo => silo.Services.Configure<GatewayOptions>(static options => options.ArgumentsBytesMax = 16 << 20));
        var reply = await cluster.CallAsync("record-atomic", $$"""{"key": "a", "value": "{{new string('x', 5 << 20)}}"}""");
        Assert.Equal((CallStatus.TooLarge, Certainty.NotDone), (reply.Status, reply.Certainty));
        Assert.Equal("""{"result":null,"version":null}""", Encoding.UTF8.GetString((await cluster.CallAsync("get", """{"key": "a"}""")).Body));
    }

    /// <summary>A replica whose journal cannot take a command would stop, and the next leader's after it.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Command_TooLargeForAJournal_IsNotSent()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store());
        var group = cluster.ServicesOf("gateway").GetRequiredService<GroupClient>()[new GroupId("kv")];
        var command = new Command(new RequestId(new SessionId(1, 1), 1), 0, 0, IsCallerSession: false, new byte[40 << 20], IsComposite: true);
        var deadline = Deadline.After(TimeSpan.FromSeconds(20), TimeProvider.System);
        var result = await group.Send(command, TimeSpan.FromMinutes(1), deadline, TestContext.Current.CancellationToken).Task;
        Assert.Equal((OutcomeKind.Fault, "too-large"), (result.Outcome?.Kind, result.Outcome?.Code));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
    }

    /// <summary>
    /// Whoever keeps nothing goes on, and so do the messages of the groups to each other. The leader refuses a call only if it hears in time that the call is no
    /// repetition: here it waits for that, however busy the machine is.
    /// </summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Group_WithoutRoomForLongAnswers_RefusesCallsWithAKeyAlone()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), static silo =>
        {
            silo.Services.Configure<ReplicaOptions>(static options => (options.KeptBytesMax, options.RepetitionPatienceMs) = (0, 10_000));
        });
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("record-atomic", """{"key": "a", "value": 2}""")).Status);
        var replies = await Task.WhenAll(Enumerable.Range(0, 40).Select(i => cluster.CallAsync("put", """{"key": "a", "value": 3}""", key: i % 2 == 0 ? $"key-{i}" : null)));
        Assert.All(replies.Where(static (_, i) => i % 2 == 0), static reply => Assert.Equal((CallStatus.Overloaded, Certainty.NotDone), (reply.Status, reply.Certainty)));
        Assert.All(replies.Where(static (_, i) => i % 2 == 1), static reply => Assert.Equal(CallStatus.Done, reply.Status));
    }

    /// <summary>A gateway cannot refuse a call that an earlier leader may have executed, so the leader must.</summary>
    [Fact]
    public async Task AdmissionControl_WithoutRoomForOpenAnswers_TakesOnlyTheOldestCall_RepetitionsAndAcknowledgements()
    {
        var gateway = new GatewaySession().Id;
        var unknown = CommandReplyKind.SendAgain;
        CommandReplyKind[] known = [unknown, unknown, CommandReplyKind.Deferred, CommandReplyKind.Waiting, unknown];
        Command[] commands = [Of(0, bytes: 1), Of(1, bytes: 1), Of(2, bytes: 1), Of(3, bytes: 1), Of(4, bytes: 0)];
        var writer = new WireWriter();
        CommandBatch.Write(commands, writer);
        var done = new CommandReply(CommandReplyKind.Executed, new Slot(1), Outcome.Done());
        var reply = await AdmissionControl.ProposeAsync(
            writer.ToArray(),
            Lacks.OpenAnswers,
            ids => AnsweredAsync(CommandBatch.ReadIds(ids), id => CommandReply.Of(known[id.Sequence])),
            batch => AnsweredAsync(CommandBatch.Read(batch).Select(static command => command.Id), _ => done),
            PatienceMs,
            TimeProvider.System);
        Assert.Equal(
            [false, true, true, false, false],
            CommandBatch.ReadReplies(reply.Replies, commands.Length).Select(static answer => answer.Kind == CommandReplyKind.SessionsFull));

        Command Of(long sequence, int bytes) => new(new RequestId(gateway, sequence), 1000, 0, false, new byte[bytes]);
    }

    /// <summary>What was executed before is answered again, whatever the room: else it would be executed twice one day.</summary>
    [Fact]
    public async Task AdmissionControl_TakesWhatIsKnownOrKeptBriefly_InTheOrderOfTheBatch()
    {
        var (silo, key, known, session) = (new GatewaySession().Id, new SessionId(1, 1), new SessionId(1, 2), new SessionId(1, 3));
        Command[] commands = [Of(key, 1), Of(silo, 7), Of(known, 1), Of(session, 20, acknowledgedBelow: 15), Of(session, 40, acknowledgedBelow: 15), Of(key, 2, isComposite: true)];
        var writer = new WireWriter();
        CommandBatch.Write(commands, writer);
        var reply = await AdmissionControl.ProposeAsync(writer.ToArray(), Lacks.Keys, AskAsync, ProposeAsync, PatienceMs, TimeProvider.System);

        var kinds = CommandBatch.ReadReplies(reply.Replies, commands.Length).Select(static answer => (answer.Kind, answer.Slot.Number));
        Assert.Equal(
            [(CommandReplyKind.SessionsFull, 0), (CommandReplyKind.Executed, 7), (CommandReplyKind.Executed, 1), (CommandReplyKind.Executed, 20), (CommandReplyKind.SessionsFull, 0), (CommandReplyKind.Executed, 2)],
            kinds);

        Command Of(SessionId id, long sequence, long acknowledgedBelow = 0, bool isComposite = false) =>
            new(new RequestId(id, sequence), 1000, acknowledgedBelow, id == session, new byte[] { 1 }, isComposite);

        Task<GroupReply> AskAsync(byte[] ids) => AnsweredAsync(CommandBatch.ReadIds(ids), id => new CommandReply(
            id.Session == known ? CommandReplyKind.Replayed : CommandReplyKind.SendAgain, Slot.None, Outcome.Done(Value.Of(1))));

        Task<GroupReply> ProposeAsync(byte[] batch) => AnsweredAsync(CommandBatch.Read(batch).Select(static command => command.Id), static id => new CommandReply(CommandReplyKind.Executed, new Slot(id.Sequence), Outcome.Done(Value.Of(1))));
    }

    private static Task<GroupReply> AnsweredAsync(IEnumerable<RequestId> ids, Func<RequestId, CommandReply> answer)
    {
        var writer = new WireWriter();
        foreach (var id in ids)
        {
            CommandBatch.WriteReply(answer(id), writer);
        }

        return Task.FromResult(GroupReply.Answered(writer.ToArray(), timeMs: 1));
    }
}
