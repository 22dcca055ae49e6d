using System.Collections.Frozen;

namespace Csmr.Services;

/// <summary>The operations of a built-in machine, in the order of its definition.</summary>
internal sealed class OperationTable<TMachine>(params Operation<TMachine>[] operations)
{
    private readonly FrozenDictionary<string, Operation<TMachine>> _byName =
        operations.ToFrozenDictionary(static operation => operation.Definition.Name, StringComparer.Ordinal);

    public Operation<TMachine> Find(Invocation invocation) => _byName.TryGetValue(invocation.Operation.Name, out var operation)
        ? operation
        : throw new ArgumentException($"The machine has no operation '{invocation.Operation.Name}'.", nameof(invocation));

    public Outcome Apply(TMachine machine, Invocation invocation, in ApplyContext context) =>
        Find(invocation).Apply(machine, invocation, context);

    public Footprint FootprintOf(Invocation invocation) => Find(invocation).Footprint(invocation);

    public MachineDefinition Define(string name, string summary, params SettingDefinition[] settings) =>
        Define(name, summary, Levels.Floor, settings);

    /// <summary>Defines a machine that came to the tables after they were released.</summary>
    /// <param name="onDiskSince">The level from which tables may have the rows of this machine.</param>
    public MachineDefinition Define(string name, string summary, int onDiskSince, params SettingDefinition[] settings) =>
        new(name, summary, [.. operations.Select(static operation => operation.Definition)], settings)
        {
            Version = Levels.Newest,
            IsPartOfPlatform = true,
            OnDiskSince = onDiskSince,
        };
}
