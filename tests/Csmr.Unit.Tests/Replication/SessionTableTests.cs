using System.Buffers;
using Csmr.Replication.Machine;

namespace Csmr.Unit.Tests.Replication;

/// <summary>
/// A session is held in one way while a short answer to one request is all that it has, and in another way else: nobody can tell, neither
/// from the answers nor from a snapshot.
/// </summary>
public sealed class SessionTableTests
{
    private const int Sessions = 12;
    private const long TimeToLiveMs = 60;

    private static readonly SessionLimits Limits = new() { ResultsMax = 30 };

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void RandomRequests_AnsweredAsByAPlainModel_AlsoAfterARestore(int seed)
    {
        var random = new Random(seed);
        var (table, model) = (new SessionTable(Limits), new Model());
        var seen = new HashSet<CommandReplyKind>();
        for (var timeMs = 1L; timeMs < 4000; timeMs++)
        {
            table.Expire(timeMs);
            model.Expire(timeMs);
            var command = Random(random, timeMs);
            var isNew = table.IsNew(command, timeMs, out var reply);
            Assert.Equal(model.IsNew(command, timeMs, out var expected), isNew);
            Assert.Equal(Told(expected), Told(reply));
            seen.Add(reply.Kind);
            if (isNew)
            {
                var outcome = random.Next(3) == 0 ? Outcome.Refused("a.b", "A longer answer than those of most keys.") : Outcome.Done(Value.Of(timeMs));
                table.Keep(command, new Slot(timeMs), outcome);
                model.Keep(command, new Slot(timeMs), outcome);
            }

            if (random.Next(50) == 0)
            {
                table = Restored(table);
            }
        }

        Assert.Superset(new HashSet<CommandReplyKind> { CommandReplyKind.Executed, CommandReplyKind.Replayed, CommandReplyKind.Superseded, CommandReplyKind.IdReused, CommandReplyKind.SessionsFull }, seen);
    }

    [Fact]
    public void Capture_WhileTheTableGoesOn_KeepsWhatWasThen()
    {
        var table = new SessionTable(Limits);
        table.Keep(Of(session: 1, sequence: 1), new Slot(1), Outcome.Done(Value.Of(1)));
        table.Keep(Of(session: 2, sequence: 1), new Slot(2), Outcome.Done(Value.Of(2)));
        var view = table.Capture(Levels.Newest);
        var before = Written(view);
        table.Keep(Of(session: 1, sequence: 2), new Slot(3), Outcome.Done(Value.Of(3)));
        table.Keep(Of(session: 3, sequence: 1), new Slot(4), Outcome.Done(Value.Of(4)));
        Assert.Equal(before, Written(view));
        Assert.NotEqual(before, Written(table.Capture(Levels.Newest)));
    }

    /// <summary>Few long answers take as much memory as very many short ones.</summary>
    [Fact]
    public void Keep_LongAnswers_AreCountedByTheirMemory_UntilTheyGo()
    {
        const int Bytes = 10_000;
        var table = new SessionTable(Limits);
        var answer = Outcome.Done(Value.OfJson(new byte[Bytes]));
        table.Keep(Of(session: 1, sequence: 1, expiresAtMs: 1000), new Slot(1), answer);
        table.Keep(Of(session: 1, sequence: 1, expiresAtMs: 1000), new Slot(1), answer);
        table.Keep(Of(session: 1, sequence: 2, expiresAtMs: 1000), new Slot(2), answer);
        Assert.Equal(2L * Bytes, table.LongBytes);
        table.Keep(Of(session: 2, sequence: 1, expiresAtMs: 2000), new Slot(3), answer);
        table.Keep(Of(session: 3, sequence: 1, expiresAtMs: 2000), new Slot(4), Outcome.Done(Value.Of(1)));
        Assert.Equal(3L * Bytes, table.LongBytes);
        table = Restored(table);
        Assert.Equal(3L * Bytes, table.LongBytes);

        table.Keep(Of(session: 1, sequence: 3, expiresAtMs: 1000) with { AcknowledgedBelow = 2 }, new Slot(5), Outcome.Done(Value.Of(1)));
        Assert.Equal(2L * Bytes, table.LongBytes);
        table.Expire(1001);
        Assert.Equal(Bytes, table.LongBytes);
        table.Expire(2001);
        Assert.Equal(0, table.LongBytes);
    }

    [Fact]
    public void DroppedAnswers_LeaveTheirKeysInFewBytes_AlikeAtARestoredReplica()
    {
        var table = new SessionTable(Limits);
        Outcome[] answers = [Outcome.Done(Value.OfJson(new byte[60_000])), Outcome.Done(Value.Of(7))];
        Command[] calls = [.. Enumerable.Range(1, 4).Select(session => Of(session, sequence: 1))];
        for (var at = 0; at < calls.Length; at++)
        {
            table.Keep(calls[at], new Slot(at + 1), answers[at % 2]);
        }

        var restored = Restored(table);
        table.DropUpTo(new Slot(2));
        restored.DropUpTo(new Slot(2));

        Assert.Equal(Written(table.Capture(Levels.Newest)), Written(restored.Capture(Levels.Newest)));
        Assert.Equal(
            [CommandReplyKind.Superseded, CommandReplyKind.Replayed, CommandReplyKind.Replayed, CommandReplyKind.Replayed],
            calls.Select(Retry));
        table.DropUpTo(new Slot(4));
        Assert.Equal((0, 0, 4), (table.LongBytes, table.CallerBytes, table.RowCount));

        CommandReplyKind? Retry(Command call) => table.IsNew(call, timeMs: 1, out var reply) ? null : reply.Kind;
    }

    private static Command Random(Random random, long timeMs)
    {
        var sequence = random.Next(1, 4);
        return Of(random.Next(1, Sessions), sequence, random.Next(4) / 3, random.Next(5) == 0 ? sequence : 0, timeMs + random.Next(1, (int)TimeToLiveMs), (byte)(random.Next(20) / 19));
    }

    private static Command Of(int session, long sequence, int step = 0, long acknowledgedBelow = 0, long expiresAtMs = 1000, byte content = 0) =>
        new(new RequestId(new SessionId(0, (ulong)session), sequence, step), expiresAtMs, acknowledgedBelow, IsCallerSession: false, new[] { content });

    private static (CommandReplyKind, Slot, string?) Told(CommandReply reply)
    {
        var writer = new WireWriter();
        reply.Outcome?.Write(writer);
        return (reply.Kind, reply.Slot, reply.Outcome is null ? null : Convert.ToHexString(writer.Written));
    }

    private static SessionTable Restored(SessionTable table)
    {
        var bytes = Written(table.Capture(Levels.Newest));
        var restored = new SessionTable(Limits);
        var reader = new WireReader(bytes);
        restored.Restore(ref reader, Levels.Newest);
        reader.End();
        Assert.Equal(bytes, Written(restored.Capture(Levels.Newest)));
        return restored;
    }

    private static byte[] Written(SessionsView view)
    {
        var output = new ArrayBufferWriter<byte>();
        view.Write(output);
        return output.WrittenSpan.ToArray();
    }

    private sealed class Model
    {
        private readonly Dictionary<SessionId, (long ExpiresAtMs, long AcknowledgedBelow, Dictionary<RequestId, (byte Content, CommandReply Reply)> Kept)> _sessions = [];

        public bool IsNew(Command command, long timeMs, out CommandReply reply)
        {
            reply = default;
            if (timeMs >= command.ExpiresAtMs)
            {
                reply = new CommandReply(CommandReplyKind.Expired, Slot.None, null);
                return false;
            }

            if (_sessions.TryGetValue(command.Id.Session, out var session))
            {
                if (session.Kept.TryGetValue(command.Id, out var kept))
                {
                    reply = kept.Content == command.Invocation.Span[0] ? kept.Reply : new CommandReply(CommandReplyKind.IdReused, Slot.None, null);
                    return false;
                }

                if (command.Id.Sequence < session.AcknowledgedBelow)
                {
                    reply = new CommandReply(CommandReplyKind.Superseded, Slot.None, null);
                    return false;
                }
            }

            var isFull = _sessions.Values.Sum(static one => one.Kept.Count) >= Limits.ResultsMax;
            reply = isFull ? new CommandReply(CommandReplyKind.SessionsFull, Slot.None, null) : default;
            return !isFull;
        }

        public void Keep(Command command, Slot slot, Outcome outcome)
        {
            var session = _sessions.GetValueOrDefault(command.Id.Session, (0, 0, []));
            session.ExpiresAtMs = Math.Max(session.ExpiresAtMs, command.ExpiresAtMs);
            session.AcknowledgedBelow = Math.Max(session.AcknowledgedBelow, command.AcknowledgedBelow);
            session.Kept[command.Id] = (command.Invocation.Span[0], new CommandReply(CommandReplyKind.Replayed, slot, outcome));
            foreach (var id in session.Kept.Keys.Where(id => id.Sequence < session.AcknowledgedBelow).ToArray())
            {
                session.Kept.Remove(id);
            }

            _sessions[command.Id.Session] = session;
        }

        public void Expire(long timeMs)
        {
            foreach (var id in _sessions.Where(one => one.Value.ExpiresAtMs <= timeMs).Select(static one => one.Key).ToArray())
            {
                _sessions.Remove(id);
            }
        }
    }
}
