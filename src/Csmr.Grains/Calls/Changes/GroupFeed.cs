using Csmr.Calls;
using Csmr.Changes;
using Csmr.Grains.Groups;
using Csmr.Replication.Changes;

namespace Csmr.Grains.Calls.Changes;

/// <summary>
/// This silo's copy of the latest changes of one group. While clients wait for changes, the silo reads them from the leader once for all of them. A change wakes only the clients whose
/// prefix it has. Thread-safe.
/// </summary>
/// <param name="feeds">The feeds of this silo, which share its memory.</param>
internal sealed class GroupFeed(GroupId group, int feeds, GroupClient groups, TimeProvider clock)
{
    private static readonly TimeSpan ReadLimit = TimeSpan.FromSeconds(5);

    // A client waits again soon after it got events.
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, PrefixWait> _waits = new(StringComparer.Ordinal);
    private readonly HashSet<int> _prefixLengths = [];
    private ChangeHistory? _history;
    private bool _isRunning;
    private volatile bool _isCutOff;
    private Deadline _idleEnd;

    /// <summary>Whether the leader has not answered for some seconds. The copy may lack changes then.</summary>
    public bool IsCutOff => _isCutOff;

    /// <summary>Answers a query from the copy; null if the leader has to answer it.</summary>
    public ChangePage? Read(ChangeQuery query)
    {
        lock (_lock)
        {
            // If the copy ends within an entry, it cannot tell which change is the last one for this client.
            var isWhole = _history?.End.Left == 0;
            return query.MissingFrom is null && isWhole && _history?.Read(query, static _ => []) is { Reset: null } page ? page : null;
        }
    }

    /// <summary>Forgets the copied changes. A client that lacks one of them asks the leader.</summary>
    public void Erase()
    {
        lock (_lock)
        {
            _history?.Restart(_history.End);
        }
    }

    /// <summary>Begins to wait for a change under a prefix. Call it before reading, so that no change comes between.</summary>
    public PrefixWait BeginWait(string prefix)
    {
        lock (_lock)
        {
            if (!_waits.TryGetValue(prefix, out var wait))
            {
                _waits.Add(prefix, wait = new PrefixWait(prefix, _history?.End));
                _prefixLengths.Add(prefix.Length);
            }

            wait.Clients++;
            _idleEnd = Deadline.After(IdleMax, clock);
            if (!_isRunning)
            {
                _isRunning = true;

                // The feed belongs to no call, and to no trace.
                using (ExecutionContext.SuppressFlow())
                {
                    _ = Task.Run(RunAsync);
                }
            }

            return wait;
        }
    }

    /// <summary>Ends a client's wait.</summary>
    /// <returns>Positions between which no key with the prefix has changed; null if there are none. So the client of a quiet prefix does not fall behind in a busy store.</returns>
    public (ChangePosition From, ChangePosition To)? EndWait(PrefixWait wait)
    {
        lock (_lock)
        {
            _idleEnd = Deadline.After(IdleMax, clock);
            if (--wait.Clients == 0 && !wait.Task.IsCompleted)
            {
                _waits.Remove(wait.Prefix);
            }

            return (wait.Since, wait.Task.IsCompleted ? wait.QuietUntil : _history?.End) is ({ } from, { } to) ? (from, to) : null;
        }
    }

    private async Task RunAsync()
    {
        while (GoesOn(out var after))
        {
            var query = new ChangeQuery(after, "", null, ChangeQuery.LimitMax) { Moves = new MovesQuery(group) };
            var answer = (await groups.AskAsync(group, query.Pack(), Deadline.After(ReadLimit, clock), CancellationToken.None)).Outcome;
            var page = answer is { IsDone: true } ? ChangePage.Read(answer.Fields[0].AsJson()) : null;
            _isCutOff = answer is null;
            if (answer is null)
            {
                WakeAll();
            }
            else
            {
                Take(page);
            }

            if (page is null
                || (!page.HasMore && !await groups.WatchAsync(group, page.End.Slot, ChangeQuery.AllKeys, waitedMs: null, groups.Stopping)))
            {
                await Task.Delay(PauseAfterFailure, clock);
            }
        }
    }

    private bool GoesOn(out ChangePosition? after)
    {
        lock (_lock)
        {
            _isRunning = !groups.Stopping.IsCancellationRequested && (_waits.Count > 0 || !_idleEnd.IsOver);
            _history = _isRunning ? _history : null;
            _isCutOff &= _isRunning;
            after = _history?.End;
            return _isRunning;
        }
    }

    /// <summary>Takes the leader's answer; null if it has refused.</summary>
    private void Take(ChangePage? page)
    {
        lock (_lock)
        {
            if (_history is null || page is not { Reset: null })
            {
                // The copy has a gap. Each client asks the leader, which knows what the client has missed.
                WakeAll();
                _history = page is null ? null : ChangeHistory.Share(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, feeds);
                _history?.Restart(page!.End);
                return;
            }

            var before = _history.End;
            _history.AddPage(page);
            foreach (var (position, change) in page.Changes)
            {
                if (change.Kind == ChangeKind.Restored)
                {
                    // One shard of the group was restored. No client may skip that.
                    Wake(new MoveMark(From: "", To: null, Other: "", Slot: 0), before);
                }
                else if (MoveMark.Read(change) is { } move)
                {
                    Wake(move, before);
                }
                else
                {
                    Wake(change.Key, before);
                }

                before = position;
            }

            if (_waits.Count == 0)
            {
                _prefixLengths.Clear();
            }
        }
    }

    private void WakeAll()
    {
        lock (_lock)
        {
            foreach (var wait in _waits.Values)
            {
                wait.Wake(_history?.End);
            }

            _waits.Clear();
        }
    }

    // W5: a client must not skip a move of its keys, and may be waiting for this one in another group.
    private void Wake(MoveMark move, ChangePosition quietUntil)
    {
        foreach (var wait in _waits.Values.Where(wait => move.Reaches(wait.Prefix)).ToArray())
        {
            _waits.Remove(wait.Prefix);
            wait.Wake(quietUntil);
        }
    }

    private void Wake(string key, ChangePosition quietUntil)
    {
        var waits = _waits.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (var length in _prefixLengths)
        {
            if (length <= key.Length && waits.Remove(key.AsSpan(0, length), out _, out var wait))
            {
                wait.Wake(quietUntil);
            }
        }
    }
}

/// <summary>The wait of all clients with one prefix for its next change. Used under the lock of its feed.</summary>
/// <param name="since">The position of the feed when the wait began; null if it had none.</param>
internal sealed class PrefixWait(string prefix, ChangePosition? since) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public string Prefix => prefix;

    public ChangePosition? Since => since;

    /// <summary>The position before the change that ended the wait.</summary>
    public ChangePosition? QuietUntil { get; private set; }

    public int Clients { get; set; }

    public void Wake(ChangePosition? quietUntil)
    {
        QuietUntil = quietUntil;
        SetResult();
    }
}
