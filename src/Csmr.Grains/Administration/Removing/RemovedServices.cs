using Csmr.Administration.Status;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Resets;
using Csmr.Grains.Checkpoints;
using Microsoft.Extensions.Logging;
using static Csmr.Composition.Plans.ShardPlan;

namespace Csmr.Grains.Administration.Removing;

/// <summary>
/// Lists and drops services that have left the manifest. A drop first deletes the files at all servers. Then the other groups end their
/// calls with the service as in a reset, and forget it.
/// </summary>
internal sealed partial class RemovedServices(
    Plan plan, ClusterSilos silos, GroupResetter resetter, RemovedShards shards, ILogger<RemovedServices> logger)
{
    // 'tellers.former' stands for the groups that the service 'tellers' had before it moved to a shared group.
    private const string Former = ".former";

    /// <inheritdoc cref="Csmr.Grains.Upkeep.IClusterUpkeep.ListRemovedAsync"/>
    public async Task<RemovedServicesAnswer> ListAsync()
    {
        var (answers, silent) = await AskAsync();
        var planned = answers.SelectMany(static one => one.Answer.Planned).ToHashSet();
        var served = planned.Select(GetService).ToHashSet();
        var stored = answers.SelectMany(one => one.Answer.Stored.Select(group => (Name: GetName(group), one.Silo)));
        var (shared, unasked) = await shards.ListAsync();
        stored = stored.Concat(shared.SelectMany(static one => one.SelectMany(ListNodes).Select(node => (Name: one.Key, Silo: node))));
        silent = [.. silent, .. unasked.Where(static group => group.IsShared).Select(static group => $"the leader of group {group.Id}")];
        var services = stored.GroupBy(static one => one.Name, static one => one.Silo)
            .Select(static service => new RemovedService(service.Key, [.. service.Distinct()]))
            .OrderBy(static service => service.Service, StringComparer.Ordinal);
        return new RemovedServicesAnswer([.. services], silent);

        // A removed partition goes by its own name, because its service stays.
        string GetName(string group) => served.Contains(GetService(group)) && !planned.Contains(group) ? group
            : !planned.Contains(group) && IsFormer(group) ? GetService(group) + Former
            : GetService(group);
    }

    /// <inheritdoc cref="Csmr.Grains.Upkeep.IClusterUpkeep.DropAsync"/>
    public async Task<ResetAnswer> DropAsync(IReadOnlyList<string> names, bool? keepsInDoubt)
    {
        var (answers, silent) = await AskAsync();
        var (shared, unasked) = await shards.ListAsync();
        string[] ofShared = [.. names.Where(
            name => shared.Contains(name) || answers.Any(one => one.Answer.SharedIn?.ContainsKey(name) == true))];
        Array.ForEach(ofShared, name =>
            RequireRemoved(name, answers, [.. silent, .. unasked.Select(static group => $"the leader of group {group.Id}")]));
        string[] groups = [.. names.Except(ofShared).SelectMany(name => FindGroups(name, answers, silent)).Distinct()];
        if (groups.Length > 0)
        {
            RequireNoOther(groups, answers);
        }

        foreach (var service in ofShared)
        {
            await DropSharedAsync(service, shared[service], answers);
        }

        return groups.Length == 0 ? new ResetAnswer(ofShared, []) : await DropGroupsAsync(groups, ofShared, answers, keepsInDoubt);
    }

    private async Task DropSharedAsync(string service, IEnumerable<GroupPlan> holders, SiloAnswer<ServerGroups>[] answers)
    {
        // A group that has not gone over to the build without the service must not keep it unseen.
        var named = answers.SelectMany(one => one.Answer.SharedIn?.GetValueOrDefault(service) ?? [])
            .Select(static name => new GroupId(name));
        await shards.DropAsync(service, holders.Union(named.Select(plan.Group).OfType<GroupPlan>()));
        await Task.WhenAll(plan.Nodes.Select(node => DropAsync(node, grain => grain.ForgetShardsAsync(service))));
        LogDropped(service);
    }

    private async Task<ResetAnswer> DropGroupsAsync(
        string[] groups, string[] ofShared, SiloAnswer<ServerGroups>[] answers, bool? keepsInDoubt)
    {
        var lastDrop = answers.Max(static one => one.Answer.LastDrop);
        var reset = await resetter.PrepareDropAsync([.. groups.Select(static group => new GroupId(group))], lastDrop, keepsInDoubt);
        try
        {
            await Task.WhenAll(plan.Nodes.Select(node => DropAsync(node, grain => grain.DropAsync(groups, reset.Number))));
            var calls = await resetter.EndCallsAsync(reset, keepsInDoubt);
            string[] dropped = [.. groups.Select(group => IsFormer(group) ? GetService(group) + Former : group).Distinct()];
            LogDropped(string.Join(", ", dropped));
            return new ResetAnswer([.. ofShared, .. dropped], calls);
        }
        catch (Exception cause) when (cause is not JobRefusedException { Reason: JobRefusal.Conflict })
        {
            throw new JobRefusedException(
                JobRefusal.Conflict, $"the drop is not finished: {cause.Message.TrimEnd('.')}. Run it again before you use the name anew");
        }
    }

    private bool IsFormer(string group) =>
        plan.ListShards(GetService(group)) is [var shard, ..] && GetService(shard.Group.Name) != shard.Service;

    private static IEnumerable<string> ListNodes(GroupPlan group) => group.Replicas.Select(static replica => replica.Node);

    private static bool IsNamed(string group, string name) =>
        group == name || GetService(group) == name || GetService(group) + Former == name;

    // M16: a removed group cannot forget the dropped ones, and cannot say whether they have keys of its own.
    private static void RequireNoOther(string[] groups, SiloAnswer<ServerGroups>[] answers)
    {
        if (answers.SelectMany(static one => one.Answer.Stored).Except(groups).Order(StringComparer.Ordinal).ToArray() is [_, ..] others)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"these removed groups may have calls or keys with it: {string.Join(", ", others)}. Name them too, if their data may go. "
                + "Otherwise put them back into the manifest for the drop");
        }
    }

    private static void RequireRemoved(string name, SiloAnswer<ServerGroups>[] answers, string[] silent, bool isGroup = false)
    {
        var isFormer = name.EndsWith(Former, StringComparison.Ordinal);
        string[] having =
        [
            .. answers.Where(one => (isFormer ? [] : one.Answer.Shards ?? []).Concat(isGroup ? one.Answer.Planned : [])
                .Any(known => IsNamed(known, name))).Select(static one => one.Silo),
        ];
        if (having.Length > 0)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"'{name}' is in the manifest of {string.Join(", ", having)}. Remove it there, and restart these servers first");
        }

        if (Array.Exists(answers, static one => one.Answer.AwaitsUpgrade))
        {
            throw new JobRefusedException(JobRefusal.Conflict, "finish the upgrade first: csmr upgrade finish");
        }

        if (silent.Length > 0)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"nothing was dropped, because these servers do not answer: {string.Join(", ", silent)}. Start them, and run it again");
        }
    }

    private static string[] FindGroups(string name, SiloAnswer<ServerGroups>[] answers, string[] silent)
    {
        RequireRemoved(name, answers, silent, isGroup: true);
        string[] known = [.. answers.SelectMany(static one => one.Answer.Known).Distinct().Order(StringComparer.Ordinal)];
        if (Array.FindAll(known, group => IsNamed(group, name)) is [_, ..] groups)
        {
            return groups;
        }

        var others = known.Length == 0 ? "" : $"; {Suggestion.Among(name, "there are", known.Select(GetService).Distinct())}";
        throw new JobRefusedException(JobRefusal.Invalid, $"no server knows a removed service '{Suggestion.Shown(name)}'{others}");
    }

    private async Task<(SiloAnswer<ServerGroups>[] Answers, string[] Silent)> AskAsync()
    {
        var (answers, silent) = await silos.AskAllAsync(static (IRemovalGrain grain) => grain.ListAsync());
        return (answers, [.. plan.Nodes.Except(answers.Select(static one => one.Silo)).Union(silent)]);
    }

    private async Task DropAsync(string node, Func<IRemovalGrain, Task<string?>> drop)
    {
        var asked = await silos.TryAskAsync(node, drop);
        if (asked is not { Answer: null })
        {
            throw new JobRefusedException(
                JobRefusal.Unreachable, $"server {node} may still have the data: {asked?.Answer ?? "it does not answer"}");
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "An operator has dropped these groups with all their data: {Groups}")]
    private partial void LogDropped(string groups);
}
