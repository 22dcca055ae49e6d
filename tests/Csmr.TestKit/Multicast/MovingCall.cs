using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.TestKit.Multicast;

/// <summary>A step of a call over lists that may be moved.</summary>
/// <param name="Home">The home of the list.</param>
/// <param name="Key">Its key.</param>
/// <param name="IsRead">Whether it is only read.</param>
/// <param name="Item">The item that is appended.</param>
/// <param name="After">The step on which it hangs, or -1.</param>
internal readonly record struct MovingStep(int Home, string Key, bool IsRead, long Item, int After)
{
    /// <summary>The list, as <see cref="ListHistory"/> has it.</summary>
    public string ListKey => $"g{Home}.{Key}";

    /// <summary>What its machine executes.</summary>
    public byte[] Invocation => ListMachineType.Pack(IsRead ? ListMachineType.Read : ListMachineType.Append, Item, Key);
}

/// <summary>A call over lists that may be moved meanwhile.</summary>
/// <param name="history">What is known of it.</param>
/// <param name="id">Its id.</param>
/// <param name="expiresAtMs">When it must not be executed any more.</param>
/// <param name="steps">Its steps.</param>
/// <param name="isRepeatable">Whether it may go on at another gateway.</param>
internal sealed class MovingCall(ListCall history, RequestId id, long expiresAtMs, MovingStep[] steps, bool isRepeatable)
{
    public ListCall History { get; } = history;

    public RequestId Id { get; } = id;

    public long ExpiresAtMs { get; } = expiresAtMs;

    public MovingStep[] Steps { get; } = steps;

    public bool IsRepeatable { get; } = isRepeatable;

    public bool IsEnded => History.EndedAt < long.MaxValue;

    /// <summary>It has expired: its gateway will never know what became of it.</summary>
    public bool IsGivenUp { get; set; }

    public bool IsOver => IsEnded || IsGivenUp;

    /// <summary>What is done for it now.</summary>
    public MovingTry? Current { get; set; }
}

/// <summary>What one gateway does for a call, by where it takes the keys to be.</summary>
internal sealed class MovingTry
{
    private readonly Outcome?[] _results;
    private readonly bool[] _isSettled;
    private readonly int[] _formers;

    private readonly KeyRangeLocation[] _stays;
    private readonly int[] _groups;
    private TentativeAnswers? _tentative;

    public MovingTry(MovingCall call, int gateway, KeyRangeMap[] map)
    {
        (Call, Gateway) = (call, gateway);
        (_results, _isSettled) = (new Outcome?[call.Steps.Length], new bool[call.Steps.Length]);
        var stays = Array.ConvertAll(call.Steps, step => map[step.Home].Find(step.Key) ?? new KeyRangeLocation("", null, 0, ListRequests.IdOf(step.Home), []));
        _stays = stays;
        var groups = Array.ConvertAll(stays, static stay => int.Parse(stay.Group.Name[1..], System.Globalization.CultureInfo.InvariantCulture));
        _groups = groups;
        Destinations = [.. groups.Distinct().Order()];
        IsRead = call.Steps is [{ IsRead: true }];
        _formers = call.IsRepeatable && !IsRead
            ? [.. stays.SelectMany(static stay => stay.PreviousGroups).Select(static former => int.Parse(former.Group.Name[1..], System.Globalization.CultureInfo.InvariantCulture))]
            : [];
        ToAsk.UnionWith(_formers);

        var isPlaced = stays.Any(static stay => stay.Epoch > 0);
        if (call.Steps is [var only])
        {
            Body = isPlaced ? new MovedKeyCall(ListRequests.IdOf(only.Home), stays[0].Epoch, only.Invocation).Pack() : only.Invocation;
            return;
        }

        // The request is the same wherever its keys are.
        var homes = Array.ConvertAll(call.Steps, static step => step.Home);
        var canonical = Pack(call.Steps, homes, static (step, _) => step.Invocation, request: null);
        Body = isPlaced
            ? Pack(
                call.Steps,
                groups,
                (step, i) => stays[i].Epoch > 0 ? new MovedKeyCall(ListRequests.IdOf(step.Home), stays[i].Epoch, step.Invocation).Pack() : step.Invocation,
                MulticastCall.GetRequestFingerprint(canonical))
            : canonical;
    }

    public MovingCall Call { get; }

    public int Gateway { get; }

    public int[] Destinations { get; private set; }

    public byte[] Body { get; }

    public bool IsRead { get; }

    public bool MustBeOrdered { get; set; }

    /// <summary>Groups that the keys have left, which must say first that they do not know the call (P3).</summary>
    public HashSet<int> ToAsk { get; } = [];

    public Command Command => new(Call.Id, Call.ExpiresAtMs, 0, false, Body, Call.Steps.Length > 1) 
    {
        SuggestedClock = SuggestedClock,
        AllowsTentative = AllowsTentative && SuggestedClock > 0 && Call.Steps.Length > 1,
        GiveUp = MayBeGivenUp && Call.Steps.Length > 1 ? GiveUpRule.UntilPromised : GiveUpRule.Never,
    };

    public bool MayBeGivenUp { get; init; }

    /// <summary>The clock that the gateway suggests.</summary>
    public long SuggestedClock { get; init; }

    /// <summary>Whether all groups have the level at which they execute steps tentatively.</summary>
    public bool AllowsTentative { get; init; }

    public byte[] Question => RequestStatusQuery.For(Command).Pack();

    /// <summary>The lists that were answered.</summary>
    public IEnumerable<(string Key, long[] Items)> Lists => Call.Steps.Zip(_results)
        .Where(static pair => pair.Second is not null)
        .SelectMany(static pair => ListMachineType.ListsOf(pair.Second!).Select(list => ($"g{pair.First.Home}.{list.Key}", list.Items)));

    /// <summary>Whether a group has said that it knows the call: then it is not sent any more, and the groups are only asked what they have of its answer.</summary>
    public bool IsKnown { get; private set; }

    /// <summary>A group knows the call.</summary>
    public void Collect()
    {
        IsKnown = true;
        ToAsk.UnionWith(_formers);
        ToAsk.UnionWith(Destinations);
    }

    /// <summary>
    /// Where the keys of the steps without a result are taken to be, with what a group answers by saying where they are: it may be that they were moved before the call was executed, unknown to this gateway.
    /// </summary>
    public IEnumerable<(int Group, byte[] Invocation)> Searches => Call.Steps
        .Select((step, i) => (Group: int.Parse(_stays[i].Group.Name[1..], System.Globalization.CultureInfo.InvariantCulture), MovedKeyCall.PackLookup(ListRequests.IdOf(step.Home), step.Invocation), i))
        .Where(search => !_isSettled[search.i])
        .Select(static search => (search.Group, search.Item2));

    /// <inheritdoc/>
    public override string ToString() => $"{Call.History.Name} {(Call.IsRepeatable ? "repeatable" : "of one gateway")}{(IsKnown ? ", known" : "")}, to ask: {string.Join(' ', ToAsk)}; "
        + string.Join("; ", Call.Steps.Select((step, i) => $"{step.ListKey} {(step.IsRead ? "read" : "append")} at {_stays[i].Group} {_stays[i].Epoch}{(_isSettled[i] ? " settled" : "")}"));

    /// <summary>Whether a range is known better than when this began.</summary>
    public bool IsOutdatedBy(int home, KeyRangeLocation stay) =>
        Call.Steps.Zip(_stays).Any(pair => pair.First.Home == home && stay.Contains(pair.First.Key) && stay.Epoch > pair.Second.Epoch);

    /// <summary>Takes a group's answer.</summary>
    /// <returns>Whether the whole answer is there.</returns>
    public bool Take(int group, Outcome outcome)
    {
        if (Call.Steps.Length == 1)
        {
            (_results[0], _isSettled[0]) = (outcome, true);
            return true;
        }

        foreach (var (step, result, _) in MulticastCall.ReadResults(outcome))
        {
            (_results[step], _isSettled[step]) = (result.Outcome, true);
        }

        if (Call.Steps.Where((_, i) => _groups[i] == group && !_isSettled[i]).Any())
        {
            // The group has executed another try, when some of these keys were elsewhere.
            Collect();
        }

        return Array.TrueForAll(_isSettled, static isSettled => isSettled);
    }

    /// <summary>Takes a group's tentative answer (M7).</summary>
    /// <returns>Whether the whole answer is there.</returns>
    public bool TakeTentative(int group, CommandReply reply)
    {
        _tentative ??= new TentativeAnswers(Destinations.Length);
        return _tentative.Add(Array.IndexOf(Destinations, group), reply)
            && Array.ConvertAll(Destinations, one => Take(one, _tentative[Array.IndexOf(Destinations, one)])).Contains(true);
    }

    private static byte[] Pack(MovingStep[] steps, int[] groups, Func<MovingStep, int, byte[]> invocation, ulong? request)
    {
        int[] destinations = [.. groups.Distinct().Order()];
        var program = steps.Select((step, i) => new ListStep(Array.IndexOf(destinations, groups[i]), invocation(step, i), step.After));
        return new MulticastCall([.. destinations.Select(ListRequests.IdOf)], ListLanguage.Pack([.. program])) { Request = request }.Pack();
    }
}
