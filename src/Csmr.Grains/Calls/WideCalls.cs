using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Calls;

/// <summary>
/// FS7: lets few calls with several steps run at once, if each may cost much. Their steps are executed when all groups have accepted them,
/// so no batch counts them in time.
/// </summary>
/// <param name="servers">The servers that share the memory of this process.</param>
internal sealed class WideCalls(GroupClient groups, int servers, TimeProvider clock)
{
    // The limit of requests at once bounds the calls on smaller rows.
    private const int SmallRowBytes = 8 << 10;

    // A row is kept for a rollback, and is in the result of its step.
    private const int CopiesOfARow = 2;

    // A call passes on 4 MiB at most.
    private const int RowPlacesMax = 16;

    // An entity's read may answer so many mebibytes if it is sent by itself.
    private const int PlacesOfARead = 4;

    public static CallReply Refusal { get; } = CallReplies.Overloaded(
        "Other calls over the groups of this service fill their share of the memory. Send fewer at once, or give the server more memory.");

    /// <summary>Refuses a page that may cost more than all places; null for any other call. Each group answers at least one row.</summary>
    public CallReply? RefusePage(Call call)
    {
        var bytes = call.Plan.Steps
            .Where(static step => step.Store is not null && ListsRows(step.Operation))
            .Sum(step => groups.Find(step.Store!.GroupOf(step.Router.Groups[0]))?.Leaders.Shortage.LargestRow ?? 0);
        var placesMax = CallPlaces.OfWideCalls.PlacesMax;
        return bytes >> 20 <= placesMax ? null : CallReplies.Overloaded(
            $"A page needs one row of each group. The largest rows have {bytes >> 20} MiB together, and this server's memory allows "
            + $"{placesMax} MiB. Read the rows by their keys, or give the server more memory.");
    }

    /// <summary>Counts the mebibytes that a call may cost; 0 if it needs no place.</summary>
    public int CountPlaces(Call call)
    {
        if (call.Plan is { Steps.Count: < 2, Return: null or [FieldExpression] } || OneCommand.Find(call, groups) is not null)
        {
            return 0;
        }

        var composite = call.Run.Call;
        var steps = composite.Program.Steps;
        var largest = 0L;
        var longResults = 0;
        var hasOwnReads = false;
        for (var at = 0; at < steps.Count; at++)
        {
            var group = groups.Find(composite.Destinations[steps[at].Group]);
            var operation = call.Plan.Steps[composite.PlanSteps[at]].Operation;
            largest = Math.Max(largest, group?.Leaders.Shortage.LargestRow ?? 0);
            longResults += LongResults.MayBeLong(operation) && !AnswersOneRow(group, operation) ? 1 : 0;
            hasOwnReads |= operation.Access == OperationAccess.Read && group?.Group.Definition.IsEntity == true && !IsAtomic(call);
        }

        var repeats = call.Plan.IsSpread || (longResults == 0 && largest < SmallRowBytes) ? 0 : LongResults.CountRepeats(call.Plan);
        if (steps.Count < 2 && repeats == 0)
        {
            return 0;
        }

        var rowBytes = largest * ((CopiesOfARow * steps.Count) + repeats);
        var ofRows = largest < SmallRowBytes ? 0 : (int)Math.Min(RowPlacesMax, (rowBytes >> 20) + 1);
        var resultsMax = Math.Max(composite.Destinations.Count, LongResults.BytesMax >> 20);
        var ofResults = Math.Min(longResults == 0 ? 0 : longResults + repeats, resultsMax);
        return servers * Math.Max(ofRows, hasOwnReads ? PlacesOfARead * ofResults : ofResults);
    }

    /// <summary>Waits for half of the call's time at most; null if it has got no places.</summary>
    /// <remarks>
    /// A call that waits for a group without a leader must hold up no other. So it changes to other places when a leader is lost, and calls
    /// that begin without a leader have places of their own too.
    /// </remarks>
    public async ValueTask<CallPlaces.Taken?> TakeAsync(Call call, int places)
    {
        var destinations = call.Run.Call.Destinations;
        if (IsAtomic(call) && await groups.Atomic.AwaitLeadersAsync(destinations, call.Deadline, call.Abandoned) is not null)
        {
            // The call will end with the same reason, and no group gets it.
            places = 0;
        }

        var service = groups.Find(destinations[0])?.Group.Family ?? "";
        KnownLeader[] leaders = [.. destinations.Select(group => groups.Find(group)?.Leaders.Known).OfType<KnownLeader>()];
        var line = leaders.Length == destinations.Count ? "" : "without a leader";
        var taken = await CallPlaces.OfWideCalls.TakeAsync((service, line), places, call.Deadline.Left / 2, clock);
        foreach (var leader in leaders)
        {
            taken?.MoveWhen(CallPlaces.OfWideCalls, (service, "with a lost leader"), leader.Lost);
        }

        return taken;
    }

    private static bool IsAtomic(Call call) => call.AgeMsMax <= 0 && AtomicCall.IsNeeded(call);

    // Other pages have only keys, or the members of an index.
    private static bool ListsRows(OperationDefinition operation) => operation.Spread is { Kind: SpreadKind.IndexPage, Other: not null }
        || (operation.Spread is { Kind: SpreadKind.Page } && operation.Fields[0].Type.Element?.Fields.Count > 0);

    private static bool AnswersOneRow(GroupConnection? group, OperationDefinition operation) =>
        operation.KeyParameters.Count > 0 && group?.Group.Definition is { IsPartOfPlatform: true, Name: "kv" };
}
