namespace Csmr.Composition.Plans;

/// <summary>The services of a checkpoint that a plan does not have. A restore leaves them out.</summary>
/// <param name="Names">Their names, sorted.</param>
/// <param name="Refusal">Says why a restore must not leave them out, with the cure; null if it may.</param>
public sealed record SkippedServices(IReadOnlyList<string> Names, string? Refusal)
{
    private const string Cure = "That looks like a rename. If it is one, give the service its old name, or restore a checkpoint with "
        + "--service OLD=NEW. If it is none, name each wanted service with --service, or add the new service after the restore";

    /// <summary>Compares a checkpoint with a plan.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="saved">The service and the machine of each group of the checkpoint.</param>
    public static SkippedServices Find(Plan plan, IReadOnlyList<(string Service, string Machine)> saved)
    {
        var gone = saved.Where(one => plan.Shards.All(group => group.Service != one.Service))
            .Distinct().OrderBy(static one => one.Service, StringComparer.Ordinal).ToArray();
        var added = plan.Groups.Where(static group => group.Durability != Durability.Memory).SelectMany(static group => group.Shards)
            .Where(shard => saved.All(one => one.Service != shard.Service));
        var renames =
            from former in gone
            from later in added
            where later.Definition.Name == former.Machine || MayBeRenamedClass(former.Machine, later)
            select $"the checkpoint has the service '{former.Service}', which the manifest lacks, and '{later.Service}' would get no data. "
                + Cure;
        string[] names = [.. gone.Select(static one => one.Service)];
        var refusal = renames.FirstOrDefault();
        if (saved.All(gone.Contains))
        {
            refusal ??= $"the manifest has no service of the checkpoint, which has {string.Join(", ", names)}";
        }

        return new SkippedServices(names, refusal);
    }

    /// <summary>Tells the operator of one.</summary>
    public static string Describe(string service) =>
        $"skipped '{service}', because the manifest has no such service. The checkpoint keeps its data";

    // A class gives its name to its machine, and often to its service too.
    private static bool MayBeRenamedClass(string machine, ShardPlan later) =>
        later.Definition.IsEntity && machine is not ("queue" or "workflow");
}
