using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.UserCode.Builds;

namespace Csmr.Hosting.Plans;

/// <summary>The server that ships with CSMR runs the entities of an assembly, but not its workers. Their jobs would wait unseen.</summary>
internal static class IdleHandlers
{
    private static readonly string[] Interfaces = [typeof(IJobHandler<>).Name, nameof(IScheduleHandler), nameof(ILeaderHandler)];

    public static void Warn(Plan plan, TextWriter warnings)
    {
        var builds = plan.Groups.Where(static group => group.Build is not null).SelectMany(static group => group.Shards)
            .Select(static shard => Build.Find(shard.Machine)!).DistinctBy(static build => build.Id);
        foreach (var build in builds.Where(static build => HasHandler(Path.Combine(build.Folder, build.Root))))
        {
            warnings.WriteLine(
                $"{build.Root} has handlers of jobs, schedules or leaders, and csmr-server does not run them. "
                + "Run your program too. On Kubernetes, set application.command (docs/use/own-server.md).");
        }
    }

    // The types are not loaded, because their libraries may be missing.
    private static bool HasHandler(string assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly));
        var metadata = file.GetMetadataReader();
        return metadata.TypeReferences.Select(metadata.GetTypeReference).Any(type =>
            metadata.GetString(type.Namespace) == typeof(ILeaderHandler).Namespace && Interfaces.Contains(metadata.GetString(type.Name)));
    }
}
