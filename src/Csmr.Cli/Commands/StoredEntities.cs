using System.CommandLine;
using Csmr.Administration;
using Csmr.Composition.Plans;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Storage.Checkpoints;
using Csmr.UserCode.Entities;

namespace Csmr.Cli.Commands;

/// <summary>Finds the entities of a checkpoint that a restore would refuse, or that the manifest's build cannot read.</summary>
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
        var gates = new Dictionary<string, IDataGate>();
        var told = new HashSet<string>();
        try
        {
            var saved = CheckpointFile.ReadHead(checkpoint).Groups;
            var (skipped, refusal) = SkippedServices.Find(plan, [.. saved.Select(static group => (group.Service, group.Machine))]);
            refusal ??= FindEmptyHeir(plan, checkpoint, saved, skipped);
            if (refusal is not null)
            {
                screen.Tell($"csmr: a restore would be refused: {refusal}");
                return ExitCode.Bad;
            }

            foreach (var service in skipped)
            {
                screen.Tell(SkippedServices.Describe(service));
            }

            foreach (var (group, part) in CheckpointFile.Read(checkpoint).Where(one => !skipped.Contains(one.Group.Service)))
            {
                var target = plan.Shards.FirstOrDefault(one => one.Service == group.Service);
                var machine = target?.Machine;
                if (machine?.Definition.Name != group.Machine && lost.Add(group.Service))
                {
                    screen.Tell($"{group.Service}: the manifest has no such service with the machine '{group.Machine}', "
                        + "so its data would not be served. If you have renamed it, give it its old name");
                }

                if (machine is not EntityType entity || lost.Contains(group.Service))
                {
                    continue;
                }

                if (!gates.TryGetValue(group.Service, out var gate))
                {
                    gate = gates[group.Service] = entity.OpenGate(running: null, target!.IsCalledByWorkflows);
                }

                foreach (var (isEntity, flaw) in entity.CheckItems(gate, StateCut.ReadItems(part)))
                {
                    seen += isEntity ? 1 : 0;
                    unreadable += isEntity && flaw is not null ? 1 : 0;
                    if (flaw is not null && told.Count < ShownMax && told.Add($"{group.Service}, {flaw}"))
                    {
                        screen.Tell($"{group.Service}, {flaw}");
                    }
                }
            }
        }
        catch (Exception cause) when (cause is CheckpointException or WireFormatException or IOException or UnauthorizedAccessException)
        {
            return screen.Refuse(File.Exists(checkpoint) ? cause.Message : ManifestFiles.Unreadable(checkpoint));
        }

        screen.Tell($"{checkpoint}: this build can read {seen - unreadable} of {seen} entities");
        return told.Count + lost.Count == 0 ? ExitCode.Good : ExitCode.Bad;
    }

    private static string? FindEmptyHeir(Plan plan, string checkpoint, IReadOnlyList<CheckpointGroup> saved, IReadOnlyList<string> skipped)
    {
        var leftOut = saved.Where(group => skipped.Contains(group.Service)).Select(static group => (group.Service, group.Machine));
        var heirs = new EmptyHeirs(plan, leftOut, saved.Select(static group => group.Service));
        foreach (var (group, part) in CheckpointFile.Read(checkpoint).TakeWhile(_ => heirs.IsOpen))
        {
            if (group.IsItemized)
            {
                heirs.NoteItems(group.Service, StateCut.ReadItems(part));
            }
            else
            {
                heirs.NoteSnapshot(group.Service, group.MachineVersion, part.Span);
            }
        }

        return heirs.Refusal;
    }
}
