using Csmr.Replication.Keys;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast.Resets;

/// <summary>Executes the steps of a <see cref="GroupReset"/> at one group. Part of the replicated state.</summary>
internal sealed class ResetSteps(
    ExecutionOrder order, VoteRounds rounds, Channels channels, StuckCalls stuck, DroppedCalls dropped, KeyLocations locations,
    CurrentEntry entry)
{
    // The channels after a reset begin at a number above all earlier ones, so late messages count as duplicates.
    private const int MessageNumberBits = 40;

    private static readonly StepResult LostResult = StepResult.Of(Outcome.Fault("group-lost", "The group of this step was reset."));

    /// <inheritdoc cref="ResetReport.Number"/>
    public long Number { get; private set; }

    public ResetReport Take(ResetNotice notice)
    {
        var isUnderWay = notice.Number == Number && notice.Groups.All(channels.IsClosed);
        switch (notice.Step)
        {
            case ResetStep.Close when notice.Number > Number:
                Close(notice);
                break;
            case ResetStep.End when isUnderWay:
                End(notice);
                break;
            case ResetStep.Open when isUnderWay && ListCalls(notice).Length == 0:
                channels.Open(notice.Groups, Number << MessageNumberBits, isSilent: true);
                break;
            case ResetStep.Forget when isUnderWay && ListCalls(notice).Length == 0:
                Forget(notice);
                break;
            case ResetStep.Begin when Number == 0:
                Number = notice.Number;
                channels.Open(notice.Groups, Number << MessageNumberBits, isSilent: false);
                locations.Inherit(notice.Moved);
                break;
        }

        return new ResetReport(
            Number,
            [.. channels.ListNumbers()],
            [.. ListCalls(notice).Select(composite => OpenCall.Of(composite, notice.Groups))],
            [.. notice.Groups.SelectMany(dropped.List)],
            [.. locations.All.Select(static place => new MovedKeys(place.OriginalGroup, place.Range))]);
    }

    public void Snapshot(WireWriter writer)
    {
        writer.VarUInt((ulong)Number);
        dropped.Snapshot(writer);
    }

    public void Restore(ref WireReader reader)
    {
        Number = reader.Number();
        dropped.Restore(ref reader);
    }

    private Composite[] ListCalls(ResetNotice notice) =>
        [.. order.All.OfType<Composite>().Where(composite => composite.Call.Destinations.Intersect(notice.Groups).Any())];

    private void Close(ResetNotice notice)
    {
        Number = notice.Number;
        channels.Close(notice.Groups);
        Array.ForEach(ListCalls(notice), static composite => composite.IsFrozen = true);
    }

    private void Forget(ResetNotice notice)
    {
        foreach (var group in notice.Groups)
        {
            channels.Forget(group);
            dropped.Forget(group);
            locations.Forget(group);
        }
    }

    private void End(ResetNotice notice)
    {
        var kept = notice.Kept.ToLookup(static call => call.Key);
        foreach (var composite in ListCalls(notice).Where(static one => one.IsFrozen))
        {
            if (kept[CallKey.Of(composite)].FirstOrDefault() is { } call)
            {
                Keep(composite, call);
            }
            else
            {
                stuck.GiveUp(composite, composite.Call.Destinations.First(channels.IsClosed));
                order.Abandon(composite);
            }
        }

        rounds.DropWithClosedGroups();
        order.RunReady();
    }

    /// <summary>Supplies the messages that will not come any more. Then the call ends like any other.</summary>
    private void Keep(Composite composite, KeptCall call)
    {
        rounds.ProposeForClosedGroups(composite, call.Final);
        var run = composite.Run;
        var results = call.Results.ToLookup(static settled => settled.Step, static settled => settled.Result);
        foreach (var group in Enumerable.Range(0, composite.Cleared.Length).Where(IsGone))
        {
            composite.Cleared[group] = true;
            composite.Votes[group] ??= composite.HasFirstPhase(group) ? true : null;
        }

        foreach (var step in Enumerable.Range(0, run.StepCount).Where(step => IsGone(run.GetGroup(step))))
        {
            if (run.IsNeededBy(step, composite.Self) && !composite.Results.ContainsKey(step))
            {
                composite.Settle(step, results[step].FirstOrDefault(LostResult), entry.Slot);
            }
        }

        composite.IsFrozen = false;
        composite.IsKept = true;
        composite.IsOverdue = false;
        order.OnChanged(composite);

        bool IsGone(int group) => !call.Holders.Contains(composite.Call.Destinations[group]);
    }
}
