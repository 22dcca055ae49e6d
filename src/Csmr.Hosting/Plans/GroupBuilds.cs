using System.Security.Cryptography;
using System.Text;
using Csmr.Composition.Plans;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Hosting.Plans;

/// <summary>Gives each group of a plan the id of its build.</summary>
internal static class GroupBuilds
{
    /// <summary>
    /// Gives one group its build. <paramref name="data"/> is the value of <c>--data</c>; null for a server without replicas.
    /// </summary>
    public static GroupPlan Add(GroupPlan group, string? data)
    {
        if (group.Definition.IsPartOfPlatform)
        {
            return group;
        }

        var builds = group.Shards.Select(static shard => FindBuild(shard.Machine)).ToArray();
        var refusals = group.Shards.Zip(builds, (shard, build) => FindRefusal(shard, build, data));
        var needs = builds.Select(static build => build.Needs).MaxBy(static one => one.Level)!;
        var id = group.IsShared ? JoinIds(group, builds) : builds[0].Id;
        return group with
        {
            Build = id,
            EarlierBuild = group.IsShared ? id : builds[0].EarlierId,
            BuildRefusal = refusals.FirstOrDefault(static refusal => refusal is not null),
            BuildLevel = group.IsShared ? Math.Max(needs.Level, Levels.SharesGroups) : needs.Level,
            BuildLevelCause = group.IsShared && needs.Level < Levels.SharesGroups ? "a shared group" : needs.Member,
        };
    }

    // SH2: the services are a part of the id. So a new one arrives with a switch of builds. All partitions get the same id.
    private static string JoinIds(GroupPlan group, Build[] builds)
    {
        var lines = group.Shards.Zip(
            builds, static (shard, build) => $"{shard.Service} {shard.Definition.Name} {build.Id}{(shard.IsGuest ? " guest" : "")}");
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines.Order(StringComparer.Ordinal))));
        return Convert.ToHexStringLower(hash)[..builds[0].Id.Length];
    }

    private static string? FindRefusal(ShardPlan shard, Build build, string? data) =>
        data is not null && shard.Machine is EntityType { Code.HasErrors: true } entity && !BuildStore.HasRun(data, build, shard.Group)
            ? entity.Code.Findings[0].ToString()
            : null;

    private static Build FindBuild(IStateMachineType machine) => Build.Find(machine) ?? throw new StartException(
        StartException.Usage,
        $"machine '{machine.Definition.Name}' has no file that the server could keep. Publish the program without PublishSingleFile");
}
