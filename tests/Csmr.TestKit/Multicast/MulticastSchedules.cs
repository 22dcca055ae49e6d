using Csmr.Replication.Machine;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Multicast;

/// <summary>Directed schedules over several groups, for what random search meets seldom.</summary>
public static class MulticastSchedules
{
    private static readonly Dictionary<string, Action> All = new(StringComparer.Ordinal)
    {
        ["whoever saw an operation writes after it"] = static () => SeenThenWritten([1]),
        ["whoever saw an operation writes after it with a third group"] = static () => SeenThenWritten([1, 3]),
        ["whoever saw what follows an operation writes after it"] = static () => SeenThenWritten([1], isSeenThroughAnother: true),
        ["a group whose partner is silent goes on with the rest"] = PartnerIsSilent,
        ["an operation that meets nothing is over with its words"] = OverWithTheWords,
        ["a word of the next round comes early"] = WordOfTheNextRoundComesEarly,
        ["a command waits for longer than it may be executed"] = CommandWaitsBeyondItsExpiry,
        ["an answer is withheld for longer than it is kept"] = AnswerIsWithheldBeyondItsExpiry,
        ["a group has no room for what another one has taken"] = GroupWithoutRoom,
        ["a move waits for what is under way, and what comes after it for the move"] = MoveWaits,
        ["a call is repeated after a move, and only its first group is past its expiry"] = RepeatedAfterMoveAndExpiry,
    };

    /// <summary>Their names.</summary>
    public static IReadOnlyCollection<string> Names => All.Keys;

    /// <summary>Runs one.</summary>
    /// <param name="name">Its name.</param>
    /// <returns>What it broke; null where all held.</returns>
    public static Violation? Run(string name)
    {
        try
        {
            All[name]();
            return null;
        }
        catch (Exception exception)
        {
            return Violation.Of(exception, 0);
        }
    }

    // x goes to groups 0 and 1. It is final at group 0, whose clock is ahead, while group 1 knows only its own proposal. A client reads
    // at group 0 and, as soon as it is answered, writes y at group 1. Ordered by proposals y comes before x there. Whoever tells
    // the client of x at group 0 must see to it that y comes after x; or not answer yet. The same where the client reads what only
    // follows x there, and has nothing in common with it.
    private static void SeenThenWritten(int[] writtenAt, bool isSeenThroughAnother = false)
    {
        var multicast = new DirectedMulticast(groups: 4);
        for (var i = 0; i < 3; i++)
        {
            // Between others, for group 0's clock to go ahead of group 1's.
            var before = multicast.BeginAppend($"before {i}", 0, 2);
            multicast.Send(before, 0);
            multicast.Finish(before);
        }

        var x = multicast.BeginAppend("x", 0, 1);
        multicast.Send(x, 1);
        multicast.Send(x, 0);
        multicast.Carry(1, 0);
        var follower = multicast.BeginAppendBoth("follower", 0);
        if (isSeenThroughAnother)
        {
            multicast.Send(follower, 0);
        }

        var read = multicast.BeginRead("read", isSeenThroughAnother ? "j" : "k", 0);
        multicast.Send(read, 0);
        DirectedCall? y = null;
        if (read.IsAnswered)
        {
            y = Write();
        }

        multicast.Carry(0, 1);
        multicast.Finish([.. Sent(x, read)]);
        y ??= Write();
        multicast.Finish([.. Sent(x, read, y)]);

        IEnumerable<DirectedCall> Sent(params DirectedCall[] calls) => isSeenThroughAnother ? calls.Append(follower) : calls;

        DirectedCall Write()
        {
            var call = multicast.BeginAppend("y", writtenAt);
            Array.ForEach(writtenAt, group => _ = multicast.Send(call, group));
            return call;
        }
    }
    // Group 1 knows the id of m for something else, so m is void. Group 2, whose time is behind, forgets that and proposes m again while
    // group 0 has not heard of group 1's objection: the new word must wait there for the next round, and be answered in it.
    private static void WordOfTheNextRoundComesEarly()
    {
        var multicast = new DirectedMulticast(groups: 3);
        var m = multicast.BeginAppend("m", 0, 1, 2) with { ExpiresAtMs = 1_000_600 };
        var other = multicast.BeginAppend("other", 1) with { Id = m.Id };
        multicast.Send(other, 1);
        multicast.Pass(0, 500);
        multicast.Send(m, 0);
        multicast.Carry(0, 2);
        multicast.Carry(2, 0);
        multicast.Carry(0, 1);
        multicast.Carry(1, 2);
        multicast.Pass(2, 300);
        multicast.Send(m, 2);
        multicast.Carry(2, 0);
        multicast.Carry(1, 0);
        multicast.Finish(other);
    }

    // The single command waits for m until its time is over. Its caller, told so, may have done something else meanwhile. Asked for again, with more time, it is executed
    // once.
    private static void CommandWaitsBeyondItsExpiry()
    {
        var multicast = new DirectedMulticast(groups: 2);
        var m = multicast.BeginAppend("m", 0, 1);
        multicast.Send(m, 0);
        var single = multicast.BeginAppendTo("single", "k", 0);
        Require(multicast.Send(single with { ExpiresAtMs = 1_000_100 }, 0) == CommandReplyKind.Waiting, "M2", "it does not wait");
        multicast.Pass(0, 200);
        multicast.Finish(m);
        var read = multicast.BeginRead("read", "k", 0);
        multicast.Finish(read);
        Require(read.History.Lists.Single().Items.Length == 1, "A5", "it was executed after its time");
        multicast.Finish(m, single);
    }

    // The single command follows x, which is executed at group 0 and not yet at group 1. When it may be answered, the time for which its answer was to be kept is over.
    // Its caller asks again all the same.
    private static void AnswerIsWithheldBeyondItsExpiry()
    {
        var multicast = new DirectedMulticast(groups: 2);
        var x = multicast.BeginAppend("x", 0, 1);
        multicast.Send(x, 1);
        multicast.Carry(1, 0);
        var single = multicast.BeginAppendTo("single", "k", 0);
        Require(multicast.Send(single with { ExpiresAtMs = 1_000_100 }, 0) == CommandReplyKind.Waiting, "M2", "it is answered early");
        multicast.Pass(0, 200);
        multicast.Finish(x, single);
    }

    // Group 0 refuses m, since so much is pending there; group 1 takes it. Then group 0 must take it, too.
    private static void GroupWithoutRoom()
    {
        var multicast = new DirectedMulticast(groups: 3, new SessionLimits { PendingBytesMax = 1 });
        var first = multicast.BeginAppend("first", 0, 2);
        multicast.Send(first, 0);
        var m = multicast.BeginAppend("m", 0, 1);
        Require(multicast.Send(m, 0) == CommandReplyKind.SessionsFull, "M1", "it is taken beyond the bound");
        multicast.Send(m, 1);
        multicast.Finish(first, m);
    }

    // The move cannot begin before m is executed. Were late to begin meanwhile, and others after it, the move might never come to its turn; but it may also never be asked for again.
    private static void MoveWaits()
    {
        var multicast = new DirectedMulticast(groups: 3);
        var m = multicast.BeginAppend("m", 0, 1);
        multicast.Send(m, 0);
        Require(multicast.SendMove(1, source: 0, into: 2) == CommandReplyKind.Moved, "P2", "keys are moved from under an operation");
        var late = multicast.BeginAppend("late", 0, 1);
        Require(multicast.Send(late, 0) == CommandReplyKind.Moved, "P2", "an operation overtakes the move that waits");
        multicast.Pass(0, 1_000);
        Require(multicast.Send(late, 0) == CommandReplyKind.Waiting, "P2", "keys are kept for a move that nobody asks for any more");
        multicast.Finish(m, late);
        Require(multicast.SendMove(2, source: 0, into: 2) == CommandReplyKind.Waiting, "P2", "nothing is under way, and the move still waits");
    }

    // The clocks of the two groups differ. A gateway whose clock is wrong suggests one far ahead, which neither takes; so what another one suggests then is of use. With the words the
    // operation is exposed at both: they have nothing more to tell each other, and a read of what it wrote waits for nothing.
    private static void OverWithTheWords()
    {
        var multicast = new DirectedMulticast(groups: 3);
        var before = multicast.BeginAppend("before", 0, 2) with { SuggestedClock = 5_000_000_000 };
        multicast.Send(before, 0);
        multicast.Finish(before);
        var m = multicast.BeginAppend("m", 0, 1) with { SuggestedClock = 1_000_000_000 };
        multicast.Send(m, 0);
        multicast.Send(m, 1);
        multicast.Carry(1, 0);
        multicast.Carry(0, 1);
        Require(multicast.Outgoing(0) + multicast.Outgoing(1) == 0, "M6", "the groups have more to tell each other than their words");
        var (one, other) = (multicast.BeginRead("read", "k", 0), multicast.BeginRead("other read", "k", 1));
        Require(multicast.Send(one, 0) == CommandReplyKind.Executed && multicast.Send(other, 1) == CommandReplyKind.Executed, "M6", "a read waits for what is over");
        multicast.Finish(m, one, other);
    }

    private static void Require(bool condition, string invariant, string what)
    {
        if (!condition)
        {
            throw new ViolationException(invariant, what);
        }
    }

    // Group 1 never speaks. What conflicts with the pending operation waits at group 0; all else is answered at once, without a message.
    private static void PartnerIsSilent()
    {
        var multicast = new DirectedMulticast(groups: 2);
        var m = multicast.BeginAppend("m", 0, 1);
        multicast.Send(m, 0);
        var messages = multicast.Outgoing(0);
        var free = multicast.BeginAppendTo("free", "j", 0);
        multicast.Send(free, 0);
        var read = multicast.BeginRead("free read", "j", 0);
        multicast.Send(read, 0);
        var held = multicast.BeginRead("held read", "k", 0);
        multicast.Send(held, 0);
        if (!free.IsAnswered || !read.IsAnswered || read.MustBeOrdered || multicast.Outgoing(0) != messages)
        {
            throw new ViolationException("M5", $"free: {free.IsAnswered}, read: {read.IsAnswered}, {multicast.Outgoing(0) - messages} messages more");
        }

        if (held.IsAnswered)
        {
            throw new ViolationException("M2", "a read of what is held is answered");
        }

        multicast.Carry(0, 1);
        multicast.Finish(m, free, read, held);
    }

    // Group 0 executes x, and its list moves to group 1. Group 0's time passes the expiry of x, so it drops the result. Group 1's does not.
    private static void RepeatedAfterMoveAndExpiry()
    {
        var multicast = new DirectedMulticast(groups: 2);
        var x = multicast.BeginAppend("x", 0) with { ExpiresAtMs = 1_000_500 };
        multicast.Send(x, 0);
        multicast.SendMove(1, source: 0, into: 1);
        while (multicast.Carry(0, 1) | multicast.Carry(1, 0))
        {
            // Until the move is over.
        }

        var early = multicast.RepeatAfterMove(x, into: 1);
        multicast.Pass(0, 1_000);
        multicast.SendMove(1, source: 0, into: 1);
        var late = multicast.RepeatAfterMove(x, into: 1);
        if ((early, late) != (CommandReplyKind.Replayed, CommandReplyKind.Expired))
        {
            throw new ViolationException("M1", $"x was executed, and its repetitions are {early} and {late}");
        }
    }
}
