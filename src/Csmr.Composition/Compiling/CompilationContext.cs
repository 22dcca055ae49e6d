using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Methods;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>The shared state of a compilation.</summary>
/// <param name="findings">Receives the findings.</param>
internal sealed class CompilationContext(FindingList findings)
{
    /// <summary>The maximum depth of nested compositions.</summary>
    public const int LevelMax = 16;

    private readonly Dictionary<string, CompiledService> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CompositionNode> _compositions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, OperationPromise> _promises = new(StringComparer.Ordinal);
    private readonly HashSet<string> _used = new(StringComparer.Ordinal);
    private readonly Dictionary<GroupId, SortedSet<string>> _keys = [];

    public FindingList Findings { get; } = findings;

    /// <summary>Whether some definitions could not be read. An unknown name may then be one of them.</summary>
    public bool MayLackNames { get; init; }

    /// <summary>The groups of all services. They are known before any step is compiled.</summary>
    public IReadOnlyList<GroupPlan> Groups { get; set; } = [];

    public IEnumerable<ShardPlan> Shards => Groups.Where(static group => !group.IsRetired).SelectMany(static group => group.Shards);

    /// <summary>Finds the group of a shard. It is set before any service is offered.</summary>
    public Func<GroupId, GroupId> FindFirstGroup { get; set; } = static shard => shard;

    /// <summary>Builds a composition. The builder sets it once.</summary>
    public Func<CompositionNode, CompiledService> Build { get; set; } = static _ => throw new InvalidOperationException("No builder is set.");

    /// <summary>The classes with operations; null in a transaction.</summary>
    public ClassServices? Classes { get; set; }

    public void Add(CompiledService service) => _services[service.Name] = service;

    /// <summary>Adds a composition that will be built later.</summary>
    /// <param name="composition">The composition.</param>
    /// <param name="promise">The default promise of its operations.</param>
    public void Add(CompositionNode composition, OperationPromise promise)
    {
        _compositions[composition.Name.Value] = composition;
        _promises[composition.Name.Value] = promise;
    }

    /// <summary>Returns the default promise of a composition's operations.</summary>
    public OperationPromise GetPromise(string composition) => _promises[composition];

    /// <summary>Builds an unused composition, so that its errors are reported.</summary>
    public void EnsureBuilt(CompositionNode composition)
    {
        if (!_services.ContainsKey(composition.Name.Value))
        {
            Build(composition);
        }
    }

    /// <summary>Records that a partition function assigns keys to a group.</summary>
    /// <param name="group">The group.</param>
    /// <param name="keys">A text that describes the keys.</param>
    public void AddKeys(GroupId group, string keys)
    {
        if (!_keys.TryGetValue(group, out var known))
        {
            _keys[group] = known = new SortedSet<string>(StringComparer.Ordinal);
        }

        known.Add(keys);
    }

    /// <summary>See <see cref="ShardPlan.Keys"/>.</summary>
    public IReadOnlyList<string> GetKeys(GroupId group) => [.. _keys.GetValueOrDefault(group) ?? []];

    /// <summary>Whether a step may call a state machine of a user.</summary>
    public bool IsOfUser(StepPlan step) =>
        Shards.Any(group => !group.Machine.Definition.IsPartOfPlatform && step.Router.Groups.Contains(group.Id));

    public bool IsUsed(string service) => _used.Contains(service);

    public CompiledService? Built(string service) => _services.GetValueOrDefault(service);

    /// <summary>Finds a service or composition, and builds it if necessary. Reports an unknown name.</summary>
    /// <param name="name">The name.</param>
    /// <returns>The service; null if there is an error, which is reported.</returns>
    public CompiledService? Require(Located<string> name)
    {
        _used.Add(name.Value);
        if (_services.TryGetValue(name.Value, out var service))
        {
            return service;
        }

        if (_compositions.TryGetValue(name.Value, out var composition))
        {
            return Build(composition);
        }

        if (Classes?.Build(name) is { } ofClass)
        {
            return ofClass;
        }

        if (MayLackNames)
        {
            return null;
        }

        Findings.Add(
            FindingCodes.UnknownService,
            name.Position,
            $"there is no service or composition '{Suggestion.Shown(name.Value)}'",
            Suggestion.Among(name.Value, "there are", _services.Keys.Concat(_compositions.Keys).Union(Classes?.Names ?? [])));
        return null;
    }
}
