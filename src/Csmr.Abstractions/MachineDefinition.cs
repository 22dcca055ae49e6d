using System.Collections.Concurrent;
using System.Collections.Frozen;

namespace Csmr;

/// <summary>The description of a type of state machine: its name, operations and settings. Manifests, documentation and routing use it.</summary>
public sealed class MachineDefinition
{
    /// <summary>The version of a machine that defines no version.</summary>
    public const int FirstVersion = 1;

    private readonly FrozenDictionary<string, OperationDefinition> _byName;
    private readonly ConcurrentDictionary<int, MachineDefinition> _earlier = new();

    /// <summary>Creates a definition.</summary>
    /// <param name="name">The name that manifests use (<c>kv</c>).</param>
    /// <param name="summary">The purpose, in one sentence.</param>
    /// <param name="operations">The operations.</param>
    /// <param name="settings">The settings that a manifest may give.</param>
    public MachineDefinition(
        string name,
        string summary,
        IReadOnlyList<OperationDefinition> operations,
        IReadOnlyList<SettingDefinition>? settings = null)
    {
        Name = name;
        Summary = summary;
        Operations = operations;
        Settings = settings ?? [];
        _byName = operations.ToFrozenDictionary(static operation => operation.Name, StringComparer.Ordinal);
    }

    /// <summary>The name that manifests use.</summary>
    public string Name { get; }

    /// <summary>The purpose, in one sentence.</summary>
    public string Summary { get; }

    /// <summary>
    /// The newest version of the machine. Increase it with every change of the machine's answers or stored state. A group begins at the first version.
    /// It switches to this version when all its replicas have it (<see cref="IStateMachine.Raise"/>).
    /// </summary>
    public int Version { get; init; } = FirstVersion;

    /// <summary>
    /// The version that brought <see cref="IUndoableStateMachine"/> or <see cref="IDivisibleStateMachine"/>, if an earlier version had neither. Before that version is reached, the whole
    /// state is saved to roll back an update, as replicas with the earlier assembly do.
    /// </summary>
    public int TakesBackSince { get; init; } = FirstVersion;

    /// <summary>Whether the machine is part of the platform. Its version then follows the group's level (<see cref="Levels"/>).</summary>
    public bool IsPartOfPlatform { get; init; }

    /// <summary>The level from which a replica may move to disk, if the machine can. Entries below the floor know no tables.</summary>
    internal int OnDiskSince { get; init; } = Levels.Floor;

    /// <summary>Whether a start loads its snapshot as one array. Other machines are streamed, or their state is a few bytes.</summary>
    internal bool IsLoadedWhole => !IsPartOfPlatform && !IsEntity;

    /// <summary>Whether the machine is made of a class with <c>[Entity]</c>. Its operations may differ from build to build.</summary>
    public bool IsEntity { get; internal init; }

    /// <summary>The machines to which its code sends messages, as far as that is known before it runs.</summary>
    internal IReadOnlyList<string> Receivers { get; init; } = [];

    /// <summary>The operations, in the order of the documentation.</summary>
    public IReadOnlyList<OperationDefinition> Operations { get; }

    /// <summary>The operations that manifests and clients can call: of each name the newest one, and no internal ones.</summary>
    public IEnumerable<OperationDefinition> Offered => Operations
        .Where(static operation => !operation.IsInternal)
        .GroupBy(static operation => operation.OfferedName, StringComparer.Ordinal)
        .Select(static named => named.MaxBy(static operation => operation.Since)!);

    /// <summary>The settings that a manifest may give.</summary>
    public IReadOnlyList<SettingDefinition> Settings { get; }

    /// <summary>Computes the machine's version in a group.</summary>
    /// <param name="level">The group's level.</param>
    /// <param name="machineVersion">The version that the group stores for the machine. It counts only if the machine is not part of the platform.</param>
    /// <returns>The version.</returns>
    public int VersionAt(int level, int machineVersion) => !IsPartOfPlatform ? machineVersion : level == Levels.First ? FirstVersion : level;

    /// <summary>Returns the definition at a version, without newer parts.</summary>
    /// <param name="version">The version.</param>
    /// <returns>The definition: the same object each time.</returns>
    public MachineDefinition AsOf(int version) => version >= Version ? this : _earlier.GetOrAdd(version, BuildAsOf);

    private MachineDefinition BuildAsOf(int version)
    {
        var operations = Operations.Where(operation => operation.Since <= version).Select(operation => operation.AsOf(version)).ToArray();
        return operations.SequenceEqual(Operations, ReferenceEqualityComparer.Instance) && Settings.All(setting => setting.Since <= version)
            ? this
            : new MachineDefinition(Name, Summary, operations, [.. Settings.Where(setting => setting.Since <= version)])
            {
                Version = Math.Min(Version, version),
                TakesBackSince = TakesBackSince,
                IsPartOfPlatform = IsPartOfPlatform,
            };
    }

    /// <summary>Finds an operation by its name.</summary>
    /// <param name="name">The name.</param>
    /// <returns>The operation, or null.</returns>
    public OperationDefinition? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>Finds an operation by its name, without making a string.</summary>
    /// <param name="name">The name.</param>
    /// <returns>The operation, or null.</returns>
    public OperationDefinition? Find(ReadOnlySpan<char> name) =>
        _byName.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var operation) ? operation : null;
}

/// <summary>A setting of a machine that a manifest may give for a service.</summary>
/// <param name="Name">The name, with the unit last if there is one.</param>
/// <param name="Type">The type: string, long or bool.</param>
/// <param name="Default">The value if the manifest gives none.</param>
/// <param name="Summary">The effect, in one sentence.</param>
public sealed record SettingDefinition(string Name, ValueType Type, Value Default, string Summary)
{
    /// <summary>The smallest allowed integer.</summary>
    public long? Minimum { get; init; }

    /// <summary>The largest allowed integer.</summary>
    public long? Maximum { get; init; }

    /// <summary>The version of the machine that introduced the setting. Before the machine reaches that version, the setting has no effect.</summary>
    public int Since { get; init; } = MachineDefinition.FirstVersion;
}

/// <summary>The settings of one service: checked values by name. Settings that the manifest leaves out have their defaults.</summary>
/// <param name="definition">The machine's definition.</param>
/// <param name="given">The values in the manifest.</param>
public sealed class MachineSettings(MachineDefinition definition, IReadOnlyDictionary<string, Value> given)
{
    /// <summary>A setting's value.</summary>
    /// <param name="name">The setting's name.</param>
    /// <returns>The given value, or the default.</returns>
    /// <exception cref="ArgumentException">The machine has no such setting.</exception>
    public Value this[string name]
    {
        get
        {
            if (given.TryGetValue(name, out var value))
            {
                return value;
            }

            foreach (var setting in definition.Settings)
            {
                if (string.Equals(setting.Name, name, StringComparison.Ordinal))
                {
                    return setting.Default;
                }
            }

            throw new ArgumentException($"Machine '{definition.Name}' has no setting '{name}'.", nameof(name));
        }
    }

    /// <summary>Creates the settings of a service that gives none.</summary>
    /// <param name="definition">The machine's definition.</param>
    /// <returns>The settings.</returns>
    public static MachineSettings Defaults(MachineDefinition definition) =>
        new(definition, FrozenDictionary<string, Value>.Empty);
}
