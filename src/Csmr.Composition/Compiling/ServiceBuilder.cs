using Csmr.Composition.Compiling.Checks;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Compiling;

/// <summary>Creates the groups of the services and their operations.</summary>
/// <param name="context">The shared state of the compilation.</param>
/// <param name="loader">Contains the machines.</param>
internal sealed class ServiceBuilder(CompilationContext context, ManifestLoader loader)
{
    // The maximum of '--body-kib'.
    private const int RequestBytesMax = 16 << 20;

    private readonly List<GivenService> _given = [];
    private readonly FindingList _findings = context.Findings;

    /// <summary>Adds the services of a file.</summary>
    /// <param name="file">The file.</param>
    /// <param name="defaults">The defaults.</param>
    public void Take(ManifestFile file, DefaultsNode defaults)
    {
        _given.AddRange(file.Services.Select(node => new GivenService(node, Machine(node), defaults)));
    }

    /// <summary>Creates the groups and adds the services for use by compositions.</summary>
    /// <param name="root">The root file, which lists the nodes.</param>
    /// <param name="nodes">The nodes.</param>
    /// <returns>The groups, sorted by name.</returns>
    public IReadOnlyList<GroupPlan> Build(ManifestFile root, out IReadOnlyList<string> nodes)
    {
        var given = Array.ConvertAll(new GroupSharing(_findings).Apply(_given), ToDraft);
        var drafts = given.SelectMany(draft => draft.Move(given)).ToArray();
        var placement = Placement.Of(root, drafts.Select(static draft => draft.Shape.Replicas).DefaultIfEmpty(1).Max(), _findings);
        nodes = placement.Nodes;
        var current = Array.FindAll(drafts, static draft => !draft.IsRetired);
        var firstGroups = current.SelectMany(static draft => draft.Places).ToDictionary();
        context.FindFirstGroup = shard => firstGroups[shard];
        foreach (var draft in current)
        {
            var mayListMore = draft.Shards.Count + draft.Spares.Count > 1 || root.Balance is { Settings.MovesReplicas: true };
            placement.Check(draft.Node, draft.Shape, mayListMore);
            context.Add(Offer(draft));
        }

        var byGroup = drafts.SelectMany(
            static draft => draft.Places.Select((place, part) => (Draft: draft, place.Shard, place.Group, Part: part)))
            .GroupBy(static one => one.Group)
            .OrderBy(static group => group.Key.Name, StringComparer.Ordinal);
        var groups = new List<GroupPlan>();
        foreach (var (position, group) in byGroup.Index())
        {
            ShardPlan[] shards =
            [
                .. group.Where(static one => one.Draft is { Machine: not null, Settings: not null })
                    .OrderBy(static one => (one.Shard != one.Group, one.Shard.IsGuest))
                    .ThenBy(static one => one.Shard.Name, StringComparer.Ordinal)
                    .Select(static one => one.Draft.ToShard(one.Shard, one.Group, one.Part)),
            ];
            if (shards.Length == 0)
            {
                continue;
            }

            // The keys of a service that moves describe only its own groups.
            var (draft, _, _, part) = group.MinBy(static one => (one.Draft.Node.MovesTo ?? one.Draft.Node.MovedTo) is not null);
            groups.Add(new GroupPlan
            {
                Id = group.Key,
                Shards = shards,
                IsRetired = draft.IsRetired,
                Separator = draft.Node.Separator?.Value,
                AllowedNodes = draft.Node.Placement?.Value.Select(static node => node.Value).ToArray(),
                Replicas = placement.Replicas(draft.Node, draft.Shape, draft.Node.Placement is null ? position : part),
                F = draft.Shape.F,
                Durability = draft.Durability,
                Threads = draft.Node.Threads?.Value ?? 1,
                Lanes = draft.Node.Lanes?.Value ?? 1,
            });
        }

        return groups;
    }

    private ServiceDraft ToDraft(GivenService service)
    {
        var (node, machine, defaults) = service;
        var function = node.Partitions is null ? null : PartitionFunctions.Make(node.Partitions, _findings, node.Separator?.Value);
        return new ServiceDraft(node, machine, GroupSize.Of(node, defaults, _findings), function, service.Family.Value)
        {
            Settings = machine is null ? null : Settings(node, machine.Definition),
            Durability = service.Durability,
        };
    }

    private CompiledService Offer(ServiceDraft draft)
    {
        var name = draft.Node.Name.Value;
        var offered = new CompiledService(name)
        {
            Title = draft.Node.Partitions is null ? $"machine '{draft.Node.Machine?.Value}'" : $"service '{name}'",
            IsBroken = draft.Machine is null || draft.Node.IsBroken || (draft.Node.Partitions is not null && draft.Function is null),
        };
        if (offered.IsBroken)
        {
            return offered;
        }

        if (draft.Node.Partitions is null)
        {
            foreach (var operation in Part(draft, draft.Shards[0]).Operations)
            {
                offered.Set(operation.Spread?.ToPlan(name) ?? operation);
            }

            return offered;
        }

        var parts = draft.Shards.Select(group => Part(draft, group)).ToArray();
        new PartitionBuilder(context).Build(offered, draft.Node.Partitions, draft.Function!, parts);
        return offered;
    }

    private CompiledService Part(ServiceDraft draft, GroupId group)
    {
        var machine = draft.Machine!.Definition;
        var part = new CompiledService(draft.Node.Name.Value) { Title = $"machine '{machine.Name}'" };
        foreach (var operation in machine.Offered)
        {
            var since = machine.Find(operation.OfferedName)!.Since;
            var isGained = machine.IsPartOfPlatform && machine.Operations.Any(other => other.Since < since);
            var plan = SingleStepPlans.Of(part.Name, operation, draft.Settings!, new SingleRouter(group), HasKeys(machine));
            plan = plan with { NameSince = isGained ? since : 0 };

            // Groups in memory lose their state at different times, so no atomic call can use them together.
            var maySpread = draft.Durability == Durability.Fsync;
            part.Set(maySpread
                ? plan with { Spread = SpreadOperation.Of(plan, draft.Settings!, draft.Spares, context.FindFirstGroup) }
                : plan);
        }

        return part;
    }

    private static bool HasKeys(MachineDefinition machine) => machine.Operations.Any(static operation => operation.KeyParameters.Count > 0);

    private IStateMachineType? Machine(ServiceNode node)
    {
        if (node.Machine is null)
        {
            return null;
        }

        var machine = loader.Catalog.Find(node.Machine.Value);
        if (machine is null && !loader.LacksAssembly)
        {
            _findings.Add(
                FindingCodes.UnknownMachine,
                node.Machine.Position,
                $"there is no machine '{Suggestion.Shown(node.Machine.Value)}'",
                Suggestion.Among(node.Machine.Value, "there are", loader.Catalog.Machines.Select(static known => known.Definition.Name))
                    + "; for your own machines, use 'assemblies', or --assembly of csmr");
        }

        return machine;
    }

    /// <summary>Reads and checks the settings.</summary>
    private MachineSettings? Settings(ServiceNode node, MachineDefinition machine)
    {
        var given = new Dictionary<string, Value>(StringComparer.Ordinal);
        var isWhole = true;
        foreach (var entry in node.Settings)
        {
            var setting = machine.Settings.FirstOrDefault(setting => setting.Name == entry.Key);
            if (setting is null)
            {
                isWhole = false;
                _findings.Add(
                    FindingCodes.UnknownSetting,
                    entry.KeyPosition,
                    $"machine '{machine.Name}' has no setting '{Suggestion.Shown(entry.Key)}'",
                    Suggestion.Among(entry.Key, "it has", machine.Settings.Select(static known => known.Name)));
            }
            else if (ReadSetting(setting, entry.Value) is { } value)
            {
                given[setting.Name] = value;
                Check(machine, setting, entry.Value, value);
            }
            else
            {
                isWhole = false;
                _findings.Add(FindingCodes.BadSetting, entry.Value.Position, $"setting '{setting.Name}' must be {Expected(setting)}", setting.Summary);
            }
        }

        return isWhole ? new MachineSettings(machine, given) : null;
    }

    private void Check(MachineDefinition machine, SettingDefinition setting, YamlNode node, Value value)
    {
        ConstantChecks.CheckNotation((YamlScalar)node, _findings, isText: setting.Type.Carrier == ValueKind.String);
        var isSize = machine.Operations.SelectMany(static operation => operation.Refusals).Any(refusal => refusal.OnlyAbove?.BytesMaxSetting == setting.Name);
        if (isSize && value.AsLong() > RequestBytesMax)
        {
            _findings.Add(
                FindingCodes.LargerThanRequests,
                node.Position,
                $"setting '{setting.Name}' allows {value} bytes, but a gateway accepts requests of at most {RequestBytesMax} bytes",
                $"write at most {RequestBytesMax}, and set '--body-kib' at the gateways");
        }
    }

    private static Value? ReadSetting(SettingDefinition setting, YamlNode node) => (setting.Type.Carrier, node) switch
    {
        (ValueKind.Long, YamlScalar { Integer: { } number }) when !(number < setting.Minimum || number > setting.Maximum) => Value.Of(number),
        (ValueKind.Bool, YamlScalar { Bool: { } flag }) => Value.Of(flag),
        (ValueKind.String, YamlScalar { IsText: true } text) => Value.Of(text.Text),
        _ => null,
    };

    private static string Expected(SettingDefinition setting) => setting.Type.Carrier switch
    {
        ValueKind.Long => ArgumentBounds.Describe(setting.Minimum, setting.Maximum),
        ValueKind.Bool => "true or false",
        _ => "a text",
    };
}
