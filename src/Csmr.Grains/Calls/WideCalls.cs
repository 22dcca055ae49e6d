using Csmr.Calls;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Calls;

/// <summary>
/// FS7: lets few calls over several groups run at once, if each may cost much. Their steps are executed when all groups have accepted them,
/// so no batch counts them in time.
/// </summary>
internal sealed class WideCalls(GroupClient groups, TimeProvider clock)
{
    // The limit of requests at once bounds the calls on smaller rows.
    private const int SmallRowBytes = 8 << 10;

    // A row is kept for a rollback, and is in the result of its step.
    private const int CopiesOfARow = 2;

    // A call passes on 4 MiB at most.
    private const int UpdatePlacesMax = 16;

    public static CallReply Refusal { get; } = CallReplies.Overloaded(
        "Other calls over the groups of this service fill their share of the memory. Send fewer at once, or give the server more memory.");

    /// <summary>Counts the mebibytes that a call may cost; 0 if it needs no place. Each group may answer a read with a whole page.</summary>
    public int CountPlaces(Call call)
    {
        var destinations = call.Run.Call.Destinations;
        if (destinations.Count < 2 || call.Plan.Access == OperationAccess.Read)
        {
            return destinations.Count < 2 ? 0 : destinations.Count;
        }

        var largest = 0L;
        for (var at = 0; at < destinations.Count; at++)
        {
            largest = Math.Max(largest, groups.Find(destinations[at])?.Leaders.Shortage.LargestRow ?? 0);
        }

        var bytes = CopiesOfARow * largest * call.Run.Call.Program.Steps.Count;
        return largest < SmallRowBytes ? 0 : (int)Math.Min(UpdatePlacesMax, (bytes >> 20) + 1);
    }

    /// <summary>Waits for half of the call's time at most; null if it has got no places.</summary>
    public ValueTask<CallPlaces.Taken?> TakeAsync(Call call, int places)
    {
        var service = groups.Find(call.Run.Call.Destinations[0])?.Group.Service ?? "";
        return CallPlaces.OfWideCalls.TakeAsync((service, ""), places, call.Deadline.Left / 2, clock);
    }
}
