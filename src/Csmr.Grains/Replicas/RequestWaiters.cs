using Csmr.Calls;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas;

/// <summary>
/// The gateways that wait for the replies to requests, which in turn wait for an atomic call. Waiters are no replicated state: a gateway without an answer asks
/// again, here or at another replica. Used within the replica grain's turns only.
/// </summary>
internal sealed class RequestWaiters(ReplicatedMachine machine, TimeProvider clock)
{
    private const int DeferredMax = 50_000;

    // No gateway waits for longer.
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<RequestId, List<Waiter>> _byId = [];
    private readonly Queue<Waiter> _oldestFirst = new();

    // A gateway may ask long after the entry that has deferred its command. It can refuse the call only if it hears of that.
    private readonly HashSet<RequestId> _deferred = [];
    private readonly WireWriter _writer = new(256);
    private ReplicatedMachine _machine = machine;

    /// <summary>Adds a question. Answers it at once if one of its requests has a reply.</summary>
    public void Add(in PendingRead wait, List<(long Token, byte[] Replies)> answers)
    {
        AnswerExpired(answers);
        var waiter = new Waiter(wait.Token, ReadIds(wait.Batch), Deadline.After(Lifetime, clock));
        if (waiter.Ids.Length == 0 || HasNews(waiter))
        {
            Answer(waiter, answers);
            return;
        }

        _oldestFirst.Enqueue(waiter);
        foreach (var id in waiter.Ids)
        {
            if (!_byId.TryGetValue(id, out var waiters))
            {
                _byId.Add(id, waiters = []);
            }

            waiters.Add(waiter);
        }
    }

    /// <summary>Lets go of the old state, and answers nothing.</summary>
    public void Use(ReplicatedMachine empty) => _machine = empty;

    /// <summary>Takes the state of a snapshot. Answers all questions about requests that have a reply there, or are unknown.</summary>
    public void Restore(ReplicatedMachine restored, List<(long Token, byte[] Replies)> answers)
    {
        _machine = restored;
        foreach (var waiter in _byId.Values.SelectMany(static waiters => waiters).Distinct().Where(HasNews).ToArray())
        {
            Answer(waiter, answers);
        }
    }

    /// <summary>Answers the questions about requests that the last entry has released.</summary>
    public void Release(List<(long Token, byte[] Replies)> answers)
    {
        if (_deferred.Count > DeferredMax)
        {
            _deferred.Clear();
        }

        foreach (var (id, reply) in _machine.Released)
        {
            if (reply.Kind == CommandReplyKind.Deferred)
            {
                _deferred.Add(id);
            }

            if (_byId.TryGetValue(id, out var waiters))
            {
                foreach (var waiter in waiters.ToArray())
                {
                    Answer(waiter, answers);
                }
            }
        }
    }

    // Only a defective gateway sends bytes that are no ids. It gets an empty answer, and the replica goes on.
    private static RequestId[] ReadIds(byte[] batch)
    {
        try
        {
            return CommandBatch.ReadIds(batch);
        }
        catch (WireFormatException)
        {
            return [];
        }
    }

    private bool HasNews(Waiter waiter) => Array.Exists(waiter.Ids, id => _machine.FindAwaited(id)?.Kind != CommandReplyKind.Waiting);

    private void Answer(Waiter waiter, List<(long Token, byte[] Replies)> answers)
    {
        Remove(waiter);
        _writer.Clear();
        foreach (var id in waiter.Ids)
        {
            var reply = _machine.FindAwaited(id)
                ?? CommandReply.Of(_deferred.Contains(id) ? CommandReplyKind.Deferred : CommandReplyKind.SendAgain);

            // The gateway asks again for an answer that has no room in this message.
            var hasNoRoom = reply.Outcome is not null && _writer.Length > ReplicatedMachine.AnswerBytesMax;
            CommandBatch.WriteReply(hasNoRoom ? CommandReply.Of(CommandReplyKind.Waiting) : reply, _writer);
        }

        answers.Add((waiter.Token, _writer.Take()));
    }

    // The gateway has given up. Without an answer, the question would stay in memory until this replica stops.
    private void AnswerExpired(List<(long Token, byte[] Replies)> answers)
    {
        while (_oldestFirst.TryPeek(out var oldest) && (oldest.IsRemoved || oldest.End.IsOver))
        {
            _oldestFirst.Dequeue();
            if (!oldest.IsRemoved)
            {
                Answer(oldest, answers);
            }
        }
    }

    private void Remove(Waiter waiter)
    {
        waiter.IsRemoved = true;
        foreach (var id in waiter.Ids)
        {
            if (_byId.TryGetValue(id, out var waiters) && waiters.Remove(waiter) && waiters.Count == 0)
            {
                _byId.Remove(id);
            }
        }
    }

    private sealed record Waiter(long Token, RequestId[] Ids, Deadline End)
    {
        public bool IsRemoved { get; set; }
    }
}
