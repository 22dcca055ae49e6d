namespace Csmr.Replication.Multicast.Resets;

/// <summary>What becomes of a call with a lost group, in all other groups.</summary>
public enum CallFate
{
    Undone = 0,
    Kept = 1,

    /// <summary>Only the lost group knew. The client may have heard that the call is done, so the operator decides.</summary>
    InDoubt = 2,
}

/// <summary>A call with a lost group, and its fate.</summary>
public sealed class ResetDecision
{
    private ResetDecision(OpenCall[] parts, CallFate fate)
    {
        var known = parts.Select(static part => part.Known).ToArray();
        Known = new KeptCall(
            known[0].Key,
            known.Max(static one => one.Final),
            [.. known.SelectMany(static one => one.Results)],
            [.. known.SelectMany(static one => one.Holders)]);
        Call = parts[0].Call;
        Fate = fate;
    }

    public RequestId Id => Known.Key.Id;

    public MulticastCall Call { get; }

    public CallFate Fate { get; }

    /// <summary>The survivors that do not have the call. If it is in doubt, only their data show how they have ended it.</summary>
    public IReadOnlyList<GroupId> EndedIn { get; private init; } = [];

    internal KeptCall Known { get; }

    /// <summary>Whether the other groups finish the call, given the operator's choice.</summary>
    public bool IsKept(bool keepsInDoubt) => Fate == CallFate.Kept || (Fate == CallFate.InDoubt && keepsInDoubt);

    /// <summary>M12: decides each open call by the reports of all survivors, after they have each other's messages.</summary>
    internal static ResetDecision[] Of(IReadOnlyDictionary<GroupId, ResetReport> reports)
    {
        var dropped = reports.Values.SelectMany(static report => report.Dropped)
            .ToLookup(static call => call.Key, static call => call.Clock);
        return [.. reports.Values.SelectMany(static report => report.Calls).GroupBy(static part => part.Known.Key).Select(Decide)];

        ResetDecision Decide(IGrouping<CallKey, OpenCall> parts)
        {
            var isDropped = dropped[parts.Key].Any(clock => clock >= parts.Min(static part => part.LowestClock));
            var holders = parts.SelectMany(static part => part.Known.Holders);
            GroupId[] endedIn = [.. parts.First().Call.Destinations.Where(reports.ContainsKey).Except(holders)];
            return new ResetDecision([.. parts], FindFate([.. parts], isDropped, endedIn.Length > 0)) { EndedIn = endedIn };
        }
    }

    private static CallFate FindFate(OpenCall[] parts, bool isDropped, bool hasEndedSomewhere)
    {
        if (Array.Exists(parts, static part => part.Progress == CallProgress.Committed))
        {
            return CallFate.Kept;
        }

        if (isDropped || Array.Exists(parts, static part => part.Progress == CallProgress.Off))
        {
            return CallFate.Undone;
        }

        if (hasEndedSomewhere && Array.Exists(parts, static part => part.IsTracked))
        {
            return CallFate.Kept;
        }

        // M7: without a final answer, the client needs tentative ones of all groups, with one clock.
        var mayBeDone = hasEndedSomewhere
            || Array.TrueForAll(parts, static part =>
                part.Progress == CallProgress.Tentative && part.LowestClock == part.Known.Final.Clock);
        return mayBeDone && Array.Exists(parts, static part => part.Writes) ? CallFate.InDoubt : CallFate.Undone;
    }
}
