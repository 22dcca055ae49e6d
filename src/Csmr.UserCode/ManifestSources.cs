using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Methods;
using Csmr.Composition.Yaml;
using Csmr.Machines.Messages;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Operations;
using Csmr.Workflows;

namespace Csmr.UserCode;

/// <summary>Gives the compiler a manifest with its files and machines.</summary>
public static class ManifestSources
{
    private const string WorkflowService = "workflows";

    /// <summary>Reads from the disk.</summary>
    /// <param name="path">The root file.</param>
    /// <param name="program">Lists the assemblies whose machines the manifest may name without <c>assemblies</c>.</param>
    /// <param name="excuses">Null if the check's errors always count.</param>
    public static ManifestSource FromFile(string path, Func<IEnumerable<Assembly>> program, Excuse? excuses = null) =>
        Create(path, ReadText, program, excuses);

    /// <summary>Reads from the disk, with further assemblies. Each takes the place of one with its name that the manifest lists.</summary>
    public static ManifestSource FromFile(string path, IReadOnlyList<string> assemblies) => Create(
        path,
        ReadText,
        () => assemblies.Select(MachineAssemblies.Load),
        excuses: null,
        listed => assemblies.FirstOrDefault(given => Path.GetFileName(given) == Path.GetFileName(listed)) ?? listed);

    public static ManifestSource FromText(string name, string yaml, Func<IEnumerable<Assembly>> program, Excuse? excuses = null) =>
        Create(name, path => path == name ? yaml : null, program, excuses);

    /// <summary>Writes the manifest of entities that have none: each is one exposed service that clients can follow.</summary>
    /// <remarks>The new classes share one group, unless they name another one.</remarks>
    /// <param name="program">The name of the program.</param>
    /// <param name="entities">The entities.</param>
    /// <param name="assemblies">Further assemblies with operations. A class of operations is exposed if all its entities are given.</param>
    /// <param name="stored">The group of each service that the cluster has already.</param>
    /// <exception cref="MachineCatalogException">A class cannot be used.</exception>
    public static string WriteDefault(
        string program,
        IReadOnlyCollection<Type> entities,
        IEnumerable<Assembly>? assemblies = null,
        IReadOnlyDictionary<string, string>? stored = null)
    {
        var classes = entities.Select(static entity => entity.Assembly).Union(assemblies ?? []).SelectMany(OperationClasses.List)
            .Where(operations => OperationClasses.ListEntities(operations).All(entities.Contains))
            .Select(OperationClasses.Describe).ToArray();
        var words = JsonNamingPolicy.KebabCaseLower.ConvertName(program).Select(static one => char.IsAsciiLetterOrDigit(one) ? one : ' ');
        var name = string.Join('-', string.Concat(words).Split(' ', StringSplitOptions.RemoveEmptyEntries)).TrimStart([.. "0123456789-"]);
        var services = entities.Select(static entity => JsonSerializer.Serialize(EntityType.GetName(entity))).ToArray();
        var receivers = entities.SelectMany(static entity => MachineAssemblies.ReadEntity(entity).Definition.Receivers)
            .Concat(classes.SelectMany(static one => one.Load()).SelectMany(static method => method.Receivers));
        var groups = GroupChoice.Choose(entities, stored ?? new Dictionary<string, string>(), classes.Select(static one => one.Name));
        var lines = entities.Select(EntityType.GetName).Select(service => WriteService(service, groups[service])).ToList();
        var all = services.ToList();
        if (receivers.Contains(Receiver.Queue))
        {
            all.Add(Receiver.Queue);
            lines.Add($"{Receiver.Queue}: {{machine: {Receiver.Queue}}}");
        }

        var exposed = string.Join(", ", all.Union(classes.Select(static one => JsonSerializer.Serialize(one.Name))));
        var hasWorkflows = (receivers.Contains(Receiver.Workflow) || Libraries.OfServer.ContainsKey("Csmr.DurableTask"))
            && !entities.Select(EntityType.GetName).Concat(classes.Select(static one => one.Name)).Any(IsNameOfWorkflows);
        var workflows = hasWorkflows ? $", {WorkflowService}: {{machine: {Receiver.Workflow}, calls: [{exposed}]}}" : "";
        return $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: "{{(name.Length is > 0 and <= 40 ? name : "entities")}}"}
            services: { {{string.Join(", ", lines)}}{{workflows}} }
            expose: [{{exposed}}]
            changes: [{{string.Join(", ", services)}}]
            """;
    }

    private static string WriteService(string name, string group)
    {
        var quoted = JsonSerializer.Serialize(name);
        return $"{quoted}: {{machine: {quoted}, group: {JsonSerializer.Serialize(group)}}}";
    }

    private static bool IsNameOfWorkflows(string name) => name is WorkflowService or Receiver.Workflow;

    private static ManifestSource Create(
        string path, Func<string, string?> read, Func<IEnumerable<Assembly>> program, Excuse? excuses, Func<string, string>? find = null) =>
        new(path, read)
        {
            AddAssembly = (catalog, assembly) => MachineAssemblies.Add(catalog, find?.Invoke(assembly) ?? assembly, excuses),
            FindMissing = assembly =>
                [.. AssemblyFiles.FindMissing(find?.Invoke(assembly) ?? assembly, Open).Except(Libraries.ListOfAspNetCore())],
            FindMachine = name => MachineAssemblies.Find(program(), name, excuses) ?? (name == Receiver.Workflow ? LoadWorkflows() : null),
            ListClasses = catalog => ListClasses(catalog, program),
            FindDoubts = static machine => (machine as EntityType)?.Code.DescribeFindings() ?? [],
        };

    // It is in no catalogue, so a user's machine keeps this name. A server without workflows does not load their assembly.
    [MethodImpl(MethodImplOptions.NoInlining)]
    [SuppressMessage("Performance", "CA1859", Justification = "The class in the signature would load its assembly.")]
    private static IStateMachineType LoadWorkflows() => new WorkflowMachineType();

    private static IEnumerable<OperationClass> ListClasses(MachineCatalog catalog, Func<IEnumerable<Assembly>> program)
    {
        // A manifest without entities loads no assembly for this.
        var entities = catalog.Machines.OfType<EntityType>().Select(static entity => entity.Code.Written).ToHashSet();
        var assemblies = entities.Count == 0 ? [] : entities.Select(static entity => entity.Assembly).Union(program());
        return assemblies.SelectMany(OperationClasses.List)
            .Where(operations => OperationClasses.ListEntities(operations).ToArray() is var own && (own is [] || entities.Overlaps(own)))
            .Select(OperationClasses.Describe);
    }

    private static string? ReadText(string path)
    {
        try
        {
            using var reader = new StreamReader(path);
            return YamlText.ReadAll(reader);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    private static FileStream? Open(string path)
    {
        try
        {
            return File.Exists(path) ? File.OpenRead(path) : null;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
