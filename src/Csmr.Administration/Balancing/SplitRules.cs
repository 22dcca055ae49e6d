using System.Globalization;

namespace Csmr.Administration.Balancing;

/// <summary>The rules that move half of a group's keys into a spare group of its service. Keys never move back.</summary>
internal sealed class SplitRules(BalanceView view, List<string> obstacles)
{
    // A part with less or more of the group would only move the problem, or none of it.
    private const double ShareMin = 0.1;

    private readonly ILookup<string, GroupView> _spares = view.Groups.Where(static group => group.Plan.IsSpare)
        .ToLookup(static group => group.Plan.Family);

    /// <summary>SH6: finishes a move that has broken off, and lets the keys of a new service follow those of the others.</summary>
    public SplitStep? Gather() =>
        view.IsMovingKeys ? null : Choose(view.Groups.Where(static group => group is { MayChange: true, Parted: not null }), Gather);

    public SplitStep? SplitLarge()
    {
        var large = view.Groups.Where(group =>
            group.MayChange && view.Settings.SplitBytes > 0 && group.Keys?.Bytes > view.Settings.SplitBytes);
        return view.IsMovingKeys ? null : Choose(large.OrderByDescending(static group => group.Keys!.Bytes), SplitLarge);
    }

    public SplitStep? SplitHot()
    {
        var hot = view.Groups.Where(group => group is { MayChange: true, Keys: not null } && group.HotFor >= view.Settings.HotAfter);
        return Choose(hot.OrderByDescending(static group => group.Load), SplitHot);
    }

    private SplitStep? Choose(IEnumerable<GroupView> groups, Func<GroupView, SplitStep?> split) => groups
        .Select(group => !group.Differs ? split(group) : Block(group, $"no split while its replicas differ. See: csmr verify {group.Id}"))
        .FirstOrDefault(static step => step is not null);

    private static bool Divides(KeyPart? part) => part?.Share is >= ShareMin and <= 1 - ShareMin;

    private SplitStep? Gather(GroupView group)
    {
        var (keys, _, target) = group.Parted!;
        var reason = $"some of its keys belong to keys in {target}";
        return view.Groups.FirstOrDefault(other => other.Id == target) is { MayChange: true, Differs: false } into
            ? new SplitStep(group, keys, into, reason)
            : Block(group, $"{reason}, but that group takes no keys now");
    }

    private SplitStep? SplitLarge(GroupView group)
    {
        var (keys, reason) = (group.Keys!, $"the group has {group.Keys!.Bytes >> 20} MiB");
        if (!Divides(keys.HalfOfBytes))
        {
            return Block(group, $"{reason}, but no range of its keys has a useful part of them");
        }

        // Z3: the spare group must stay below the limit and smaller than this one was.
        var moved = keys.Bytes * keys.HalfOfBytes!.Share;
        var into = FindSpares(group).MinBy(static spare => spare.Keys!.Bytes);
        return into is not null && (into.Keys!.Bytes == 0 || into.Keys.Bytes + moved <= view.Settings.SplitBytes)
            ? new SplitStep(group, keys.HalfOfBytes, into, reason)
            : Block(group, $"{reason}, but no spare group has room. Raise 'spares' of service {group.Plan.Family}");
    }

    private SplitStep? SplitHot(GroupView group)
    {
        var reason =
            string.Create(CultureInfo.InvariantCulture, $"its load is {group.Load:0}, and that of a node should be {view.MeanLoad:0}");

        var unit = group.Plan.Separator is null ? "key" : "partition key";

        // The last empty spare group is kept for a group that grows. A group that is too large stops, and a hot one is only slow.
        var empty = FindSpares(group).Where(static spare => !spare.Keys!.HasReceived).ToArray();
        return !Divides(group.Keys!.HalfOfCalls) ? Block(group, $"{reason}, but nearly all calls are for one {unit}")
            : empty is [var into, _, ..] ? new SplitStep(group, group.Keys.HalfOfCalls!, into, reason)
            : Block(group, $"{reason}, but too few spare groups are empty. Raise 'spares' of service {group.Plan.Family}");
    }

    private IEnumerable<GroupView> FindSpares(GroupView group) =>
        _spares[group.Plan.Family].Where(spare => spare is { MayChange: true, Differs: false, Keys: not null } && spare.Id != group.Id);

    private SplitStep? Block(GroupView group, string obstacle)
    {
        obstacles.Add($"{group.Id}: {obstacle}");
        return null;
    }
}
