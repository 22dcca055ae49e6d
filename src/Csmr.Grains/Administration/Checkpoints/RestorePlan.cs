using Csmr.Administration;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>Says to which groups the states of a checkpoint go. It is checked before anything is sent.</summary>
internal sealed class RestorePlan
{
    private RestorePlan(IReadOnlyList<ShardPlan> targets, IReadOnlyList<ShardPlan[]> bySource) => (Targets, BySource) = (targets, bySource);

    /// <summary>The shards whose states are replaced, in order of the names of their groups.</summary>
    public IReadOnlyList<ShardPlan> Targets { get; }

    /// <summary>Their groups and the <see cref="Retired"/> ones, in order of their names.</summary>
    public IReadOnlyList<GroupPlan> Groups { get; private init; } = [];

    /// <summary>R3: the former groups of these services. They get no data, but their kept answers must be superseded too.</summary>
    public IReadOnlyList<GroupPlan> Retired { get; private init; } = [];

    /// <summary>For each group of the checkpoint, the shards that get its state; none if it is not restored.</summary>
    public IReadOnlyList<ShardPlan[]> BySource { get; }

    /// <summary>The services of the checkpoint that are left out, although the caller has asked for all.</summary>
    public IReadOnlyList<string> Skipped { get; private init; } = [];

    /// <summary>Gets the parts of the checkpoint, and then tells whether a skipped service may have been renamed.</summary>
    public required EmptyHeirs Heirs { get; init; }

    /// <summary>Makes one.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="head">The checkpoint.</param>
    /// <param name="services">By the services of the checkpoint, those that get their states; null for all, each into the service of its name.</param>
    /// <returns>The plan.</returns>
    /// <exception cref="JobRefusedException">The checkpoint does not fit.</exception>
    public static RestorePlan Make(Plan plan, CheckpointHead head, IReadOnlyDictionary<string, string>? services)
    {
        var skipped = services is null ? FindSkipped(plan, head) : [];
        services ??= head.Groups.Select(static group => group.Service).Except(skipped).ToDictionary(static service => service);
        var bySource = new ShardPlan[head.Groups.Count][];
        Array.Fill(bySource, []);
        foreach (var (from, to) in services.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            int[] sources = [.. Enumerable.Range(0, head.Groups.Count).Where(index => string.Equals(head.Groups[index].Service, from, StringComparison.Ordinal))];
            var targets = plan.ListShards(to);
            Require(sources.Length > 0, JobRefusal.Invalid, $"the checkpoint has no service '{Suggestion.Shown(from)}'; it has {Names(head.Groups.Select(static group => group.Service))}");
            Require(targets.Length > 0, JobRefusal.Invalid, $"the composition has no service '{Suggestion.Shown(to)}'; it has "
                + $"{Names(plan.Shards.Select(static group => group.Service))}");
            Spread(head, from, to, sources, targets, bySource);
        }

        ShardPlan[] all = [.. bySource.SelectMany(static groups => groups).DistinctBy(static group => group.Id)
            .OrderBy(static shard => shard.Group.Name, StringComparer.Ordinal)];
        GroupPlan[] retired = [.. plan.Groups.Where(group => group.IsRetired && services.Values.Contains(group.Family))];
        GroupPlan[] groups = [.. plan.GroupsOf(all).Concat(retired).OrderBy(static group => group.Id.Name, StringComparer.Ordinal)];
        Require(all.Length > 0, JobRefusal.Invalid, "no service is named");
        Require(
            services.Values.Distinct(StringComparer.Ordinal).Count() == services.Count, JobRefusal.Invalid, "two services are to be restored into one");
        Require(
            groups.Length <= Replication.Multicast.MulticastCall.DestinationsMax,
            JobRefusal.Conflict,
            $"{groups.Length} groups are to be restored; at most {Replication.Multicast.MulticastCall.DestinationsMax} can be at one time");
        CheckpointService.RequireAlike(groups);
        var leftOut = head.Groups.Where(group => skipped.Contains(group.Service)).Select(static group => (group.Service, group.Machine));
        var heirs = new EmptyHeirs(plan, leftOut, services.Keys);
        return new RestorePlan(all, bySource) { Groups = groups, Retired = retired, Skipped = skipped, Heirs = heirs };
    }

    /// <summary>Finds the group that gets an item.</summary>
    /// <param name="source">The position of its group in the checkpoint.</param>
    /// <param name="key">Its key.</param>
    /// <returns>The group.</returns>
    public ShardPlan FindGroup(int source, string key)
    {
        var targets = BySource[source];
        return targets[0].Function is { } function ? targets[function.FindPartition(key)] : targets[0];
    }

    /// <summary>R11: finds the groups that get the requests of a group of the checkpoint: the one with its keys, or else all.</summary>
    /// <remarks>The shards of a shared group have the same requests. One shard of each group is enough to take them.</remarks>
    public IEnumerable<ShardPlan> FindRefusers(int source, IReadOnlyList<CheckpointGroup> saved) => saved.Index()
        .Where(one => one.Index == source || (one.Item.SharedIn.Length > 0 && one.Item.SharedIn == saved[source].SharedIn))
        .SelectMany(one => FindRefusers(one.Index, one.Item))
        .DistinctBy(static target => target.Group);

    /// <summary>Makes the text for <see cref="CheckpointGroup.Keys"/>.</summary>
    public static string DescribeKeys(ShardPlan shard) => string.Join('\n', shard.Keys);

    private ShardPlan[] FindRefusers(int source, CheckpointGroup group)
    {
        var all = Array.FindAll(BySource[source], static target => !target.IsSpare);
        var same = Array.FindAll(all, target => DescribeKeys(target) == group.Keys);
        return same.Length > 0 ? same : all;
    }

    private static IReadOnlyList<string> FindSkipped(Plan plan, CheckpointHead head)
    {
        var skipped = SkippedServices.Find(plan, [.. head.Groups.Select(static group => (group.Service, group.Machine))]);
        return skipped.Refusal is { } refusal ? throw new JobRefusedException(JobRefusal.Invalid, refusal) : skipped.Names;
    }

    private static void Spread(CheckpointHead head, string from, string to, int[] sources, ShardPlan[] targets, ShardPlan[][] bySource)
    {
        var machine = targets[0].Definition.Name;
        foreach (var (source, position) in sources.Select(static (source, position) => (source, position)))
        {
            var group = head.Groups[source];
            Require(
                string.Equals(group.Machine, machine, StringComparison.Ordinal),
                JobRefusal.Conflict,
                $"service '{from}' of the checkpoint is a {group.Machine}, '{to}' is a {machine}");
            Require(
                group.IsItemized || sources.Length == targets.Length,
                JobRefusal.Conflict,
                $"service '{from}' of the checkpoint has {sources.Length} partitions, '{to}' has {targets.Length}: the state of a {machine} cannot be divided anew");
            Require(
                group.IsItemized == CheckpointMaker.IsItemized(targets[0]),
                JobRefusal.Conflict,
                $"the state of service '{from}' was kept in another form than this version's {machine} takes");
            bySource[source] = group.IsItemized ? targets : [targets[position]];
        }
    }

    private static string Names(IEnumerable<string> names) => string.Join(", ", names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));

    private static void Require(bool condition, JobRefusal reason, string otherwise)
    {
        if (!condition)
        {
            throw new JobRefusedException(reason, otherwise);
        }
    }
}
