using System.CommandLine;
using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Storage.Checkpoints;
using Csmr.UserCode.Entities;

namespace Csmr.Cli.Commands;

/// <summary>Finds the entities of a checkpoint that the manifest's build cannot read.</summary>
internal static class StoredEntities
{
    private const int ShownMax = 20;

    public static Option<string?> Option() => new("--against")
    {
        Description = "A downloaded checkpoint. The command lists the entities in it that this build cannot read.",
        HelpName = "FILE",
    };

    public static int Check(Screen screen, Plan plan, string checkpoint)
    {
        var (seen, unreadable, lost) = (0L, 0L, new HashSet<string>());
        try
        {
            foreach (var (group, part) in CheckpointFile.Read(checkpoint))
            {
                var machine = plan.Groups.FirstOrDefault(one => one.Service == group.Service)?.Machine;
                if (machine?.Definition.Name != group.Machine && lost.Add(group.Service))
                {
                    screen.Tell($"{group.Service}: the manifest has no such service with the machine '{group.Machine}', "
                        + "so its data would not be served. If you have renamed it, give it its old name");
                }

                if (machine is not EntityType entity || lost.Contains(group.Service))
                {
                    continue;
                }

                foreach (var (key, flaw) in entity.CheckItems(StateCut.ReadItems(part)))
                {
                    seen++;
                    if (flaw is not null && ++unreadable <= ShownMax)
                    {
                        screen.Tell($"{group.Service}, key '{key}': {flaw}");
                    }
                }
            }
        }
        catch (Exception cause) when (cause is CheckpointException or WireFormatException or IOException or UnauthorizedAccessException)
        {
            return screen.Refuse(File.Exists(checkpoint) ? cause.Message : ManifestFiles.Unreadable(checkpoint));
        }

        screen.Tell($"{checkpoint}: this build can read {seen - unreadable} of {seen} entities");
        return unreadable + lost.Count == 0 ? ExitCode.Good : ExitCode.Bad;
    }
}
