using Csmr.Administration.Balancing;
using Csmr.Grains.Groups;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>
/// Finds keys that belong into one group and are in several (SH6). Each running move parts some keys for a moment. So they count only if
/// two looks in a row find the same ones.
/// </summary>
internal sealed class PartedKeyWatch(IGrainFactory grains)
{
    private HashSet<PartedKeys> _seen = [];
    private List<PartedKeys> _lasting = [];

    public PartedKeys? Find(GroupId holder) => _lasting.Find(keys => keys.Holder == holder);

    public void Forget(GroupId group)
    {
        _seen.RemoveWhere(keys => keys.Holder == group || keys.Into == group);
        _lasting.RemoveAll(keys => !_seen.Contains(keys));
    }

    public async Task LookAsync(IEnumerable<GroupView> groups)
    {
        var families = groups.Where(static group => group.Plan.Shards.Count > 1 || group.Plan.Separator is not null)
            .GroupBy(static group => group.Plan.Family, StringComparer.Ordinal)
            .Where(static family => family.Count() > 1);
        var found = await Task.WhenAll(families.Select(family => LookAtFamilyAsync([.. family])));
        var parted = found.SelectMany(static keys => keys).ToArray();
        _lasting = [.. parted.Where(_seen.Contains)];
        _seen = [.. parted];
    }

    private async Task<PartedKeys[]> LookAtFamilyAsync(GroupView[] family)
    {
        // A group that does not answer may know of a later move.
        var answers = await Task.WhenAll(family.Select(AskAsync));
        if (answers.Contains(null))
        {
            return [];
        }

        var known = answers.SelectMany(static ranges => ranges!).Distinct().ToArray();
        return [.. family.Select(group => PartitionKeys.FindParted(group.Plan, known)).OfType<PartedKeys>()];
    }

    private async Task<PlacedRange[]?> AskAsync(GroupView group)
    {
        if (group.Leader is null)
        {
            return null;
        }

        try
        {
            var moved = await grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(group.Leader, group.Id)).ListMovedAsync();
            return Array.ConvertAll(
                moved, static keys => new PlacedRange(new GroupId(keys.Home), keys.From, keys.To, new GroupId(keys.Group), keys.Moves));
        }
        catch (Exception)
        {
            // The next look asks again.
            return null;
        }
    }
}
