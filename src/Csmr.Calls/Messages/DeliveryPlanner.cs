using System.Collections.Concurrent;
using Csmr.Composition.Plans;
using Csmr.Replication.Messages;

namespace Csmr.Calls.Messages;

/// <summary>How a batch has ended.</summary>
/// <param name="IsDone">Whether both groups have answered.</param>
/// <param name="IsBudgetUsed">Whether the receiver's log entry has used up its steps.</param>
/// <param name="TookMs">The time from its start.</param>
internal readonly record struct BatchEnd(bool IsDone, bool IsBudgetUsed, long TookMs);

/// <summary>
/// Chooses the next batches of a group's leader. Only progress depends on it, so a new leader begins with a new one. One thread at a
/// time begins rounds, and any thread may end them.
/// </summary>
internal sealed class DeliveryPlanner(Plan plan, IKeyLocations? locations)
{
    private const long IsolationMs = 30_000;

    // Further ones wait for the next round of their target.
    private const int OrderingKeysMax = 20_000;

    private readonly Dictionary<GroupId, string> _services = plan.Shards.ToDictionary(static one => one.Id, static one => one.Service);
    private readonly ConcurrentDictionary<DeliveryTarget, bool> _busy = new();
    private readonly ConcurrentDictionary<RoutedKey, long> _isolatedAtMs = new();
    private readonly ConcurrentDictionary<DeliveryTarget, WorkWindow> _windows = new();
    private readonly RetryLimits _retried = new();
    private long _nowMs;

    /// <summary>Begins a round for each target that has due messages and no round. MS5: no target waits for another one.</summary>
    public List<DeliveryRound> Begin(GroupOutboxes outboxes, long nowMs)
    {
        Volatile.Write(ref _nowMs, nowMs);
        foreach (var old in _isolatedAtMs.Where(one => nowMs - one.Value > IsolationMs))
        {
            _isolatedAtMs.TryRemove(old);
        }

        _retried.Expire(nowMs);
        var busy = _busy.Keys.ToHashSet();
        var rounds = new List<DeliveryRound>();
        foreach (var (target, routed) in Gather(outboxes.ListDue(nowMs), busy))
        {
            rounds.Add(new DeliveryRound(target, WindowOf(target).Size));
            foreach (var (due, to) in routed.GroupBy(static one => one.To).SelectMany(static same => same))
            {
                rounds[^1].Add(due, to, _retried.NextLimit(due, nowMs));
            }
        }

        rounds.ForEach(round => _busy[round.Target] = true);
        return rounds;
    }

    /// <summary>Ends the first batch. One blocked key fails a whole batch, so each of its receivers then gets its own.</summary>
    public void EndBatch(DeliveryRound round, BatchEnd end)
    {
        var isDone = end.IsDone;
        var batch = round.Batches[0];
        round.Batches.RemoveAt(0);
        foreach (var part in batch)
        {
            if (isDone)
            {
                _isolatedAtMs.TryRemove(part.To, out _);
            }
            else
            {
                _isolatedAtMs[part.To] = Volatile.Read(ref _nowMs);
            }
        }

        if (!isDone)
        {
            round.Batches.RemoveAll(later => !round.Target.IsIsolated || later[0].To == batch[0].To);
        }

        if (Resize(WindowOf(round.Target), batch, end))
        {
            round.Batches.Clear();
        }
    }

    public void End(DeliveryRound round) => _busy.TryRemove(round.Target, out _);

    /// <summary>Sorts the due ordering keys by their targets. Outboxes on disk may have more of them than fit into the memory.</summary>
    private OrderedDictionary<DeliveryTarget, List<(DueMessages Due, RoutedKey To)>> Gather(
        IEnumerable<DueMessages> all, HashSet<DeliveryTarget> busy)
    {
        var byTarget = new OrderedDictionary<DeliveryTarget, List<(DueMessages Due, RoutedKey To)>>();
        foreach (var due in all)
        {
            var to = Route(due);
            var target = FindTarget(to);
            if (busy.Contains(target))
            {
                continue;
            }

            if (!byTarget.TryGetValue(target, out var routed))
            {
                byTarget.Add(target, routed = []);
            }

            if (routed.Count < OrderingKeysMax)
            {
                routed.Add((due, to));
            }
        }

        return byTarget;
    }

    /// <summary>Returns whether the window has another size now. A slow server may time out before it tells of its steps.</summary>
    private bool Resize(WorkWindow window, List<BatchPart> batch, BatchEnd end)
    {
        var before = window.Size;
        var nowMs = Volatile.Read(ref _nowMs);
        if (end.IsBudgetUsed || end.TookMs >= MessagePlans.Timeout.TotalMilliseconds)
        {
            window.Shrink(batch.Sum(static part => part.Count), nowMs);
        }
        else if (end.IsDone)
        {
            window.Grow(end.TookMs, nowMs);
        }

        return window.Size != before;
    }

    private WorkWindow WindowOf(DeliveryTarget target) => _windows.GetOrAdd(target, static _ => new WorkWindow(DeliveryRound.CallsMax));

    private RoutedKey Route(DueMessages due)
    {
        var router = plan.Receivers.GetValueOrDefault((_services.GetValueOrDefault(due.OriginalGroup, ""), due.Machine));
        return new RoutedKey(router?.Route([Value.Of(due.Receiver)]) ?? default, due.Receiver);
    }

    private DeliveryTarget FindTarget(RoutedKey to)
    {
        var group = to.Group == default || locations is null ? to.Group : locations.Find(to.Group, to.Key).Group;
        return new DeliveryTarget(group, _isolatedAtMs.ContainsKey(to));
    }
}
