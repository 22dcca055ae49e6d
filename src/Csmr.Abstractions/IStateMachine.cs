using System.Buffers;

namespace Csmr;

/// <summary>
/// A replicated service: write one for each kind of state that you want to replicate. Each replica has its own instance.
/// One thread at a time calls it. The only exception is <see cref="IParallelStateMachine.Prepare"/>.
/// </summary>
/// <remarks>
/// The service must be deterministic. The outcome and the new state may depend only on the state, the invocation and the
/// context. Do not use the clock, random numbers, I/O, static state or the order of a hash table. Equal states must write
/// equal snapshots, because replicas compare their digests: write the items in sorted order.
/// </remarks>
public interface IStateMachine
{
    /// <summary>
    /// Executes one operation. Check everything before you change the state. Answer a caller's mistake with a refusal or a result,
    /// not with an exception. An exception is a defect that all replicas meet alike: the caller gets a fault, and the state must
    /// be unchanged.
    /// </summary>
    /// <param name="invocation">The operation and its arguments, checked against the definition. You may keep its arrays, but not change them.</param>
    /// <param name="context">The log entry of the operation. For a read, the last applied entry.</param>
    /// <returns>
    /// The outcome. An operation with <see cref="OperationAccess.Read"/> must not change the state. Neither may an update whose answer
    /// says that it has changed nothing, by default with null or false (<see cref="OperationDefinition.ChangesNothingIf"/>).
    /// </returns>
    Outcome Apply(Invocation invocation, in ApplyContext context);

    /// <summary>Computes which state an operation reads and writes, from the invocation alone.</summary>
    /// <param name="invocation">The operation and its arguments.</param>
    /// <returns>The footprint. It must not be too small; <see cref="Footprint.Everything"/> is always correct.</returns>
    Footprint FootprintOf(Invocation invocation);

    /// <summary>Writes the whole state.</summary>
    /// <param name="output">The destination.</param>
    void Snapshot(IBufferWriter<byte> output);

    /// <summary>
    /// Returns the state of this moment. The platform takes snapshots with it: another thread writes the view while the machine
    /// continues to execute. The view writes the bytes that <see cref="Snapshot"/> would write now.
    /// </summary>
    /// <remarks>
    /// By default, the whole state is written into memory at once. That is always correct, but the group pauses meanwhile, and the
    /// limit is 2 GiB. If the state may become large, keep it in an <see cref="OrderedMap{TKey, TValue}"/> or in immutable objects,
    /// and return a copy, which is cheap. If this method throws, no snapshot is taken, and the platform tries again later.
    /// </remarks>
    /// <returns>The view.</returns>
    IStateView Capture()
    {
        var writer = new WireWriter(4096);
        Snapshot(writer);
        return new WrittenState(writer);
    }

    /// <summary>Replaces the whole state with a snapshot.</summary>
    /// <param name="snapshot">The bytes that <see cref="Snapshot"/> wrote. Copy from them; do not keep them.</param>
    /// <exception cref="WireFormatException">The bytes are no snapshot of this machine.</exception>
    void Restore(ReadOnlyMemory<byte> snapshot);

    /// <summary>
    /// Switches the machine to a later version (<see cref="MachineDefinition.Version"/>). All replicas call it at the same log entry. A new instance gets the
    /// call before it restores a snapshot of that version. Before the call, the machine must behave as its first version: the same
    /// outcomes, texts, footprints and snapshots for the same calls.
    /// </summary>
    /// <remarks>The method may convert the state. It must not depend on anything else. If it throws, the state must be unchanged.</remarks>
    /// <param name="version">The version.</param>
    void Raise(int version)
    {
    }
}

/// <summary>The state of a machine at one moment. It does not change.</summary>
public interface IStateView
{
    /// <summary>Writes the state. Any thread may call it, one at a time.</summary>
    /// <param name="output">The destination.</param>
    void Write(IBufferWriter<byte> output);
}

/// <summary>A type of state machine that manifests can name. Implement it as a public class with a public constructor without parameters.</summary>
public interface IStateMachineType
{
    /// <summary>The name, operations and settings.</summary>
    MachineDefinition Definition { get; }

    /// <summary>Creates an instance in its initial state.</summary>
    /// <param name="settings">The service's settings, the same at every replica.</param>
    /// <returns>The instance.</returns>
    IStateMachine Create(MachineSettings settings);
}

/// <summary>The log entry of an operation. It is a state machine's only source of time and identity.</summary>
/// <param name="Slot">The entry's slot.</param>
/// <param name="TimeMs">
/// The entry's time in milliseconds since 1970-01-01 UTC, set by the leader. It is the same at every replica and never goes
/// back. Use it for leases and expiry.
/// </param>
/// <param name="Session">
/// The caller's session, or <see cref="SessionId.None"/> if the caller has none. A read (<see cref="OperationAccess.Read"/>) does not know its
/// caller: an operation that depends on the caller must be an update.
/// </param>
public readonly record struct ApplyContext(Slot Slot, long TimeMs, SessionId Session)
{
    /// <summary>For a step of an atomic operation: the time of its first step at this group (E3); else 0.</summary>
    internal long StepsAtMs { get; init; }

    /// <summary>The groups that may each answer a page to this call; 0 for a plain call (<c>KeyLists.GetPageBytes</c>).</summary>
    internal int Parts { get; init; }

    /// <summary>The call's place in its trace, as in the header <c>traceparent</c>; null if the command has none.</summary>
    internal string? Trace { get; init; }

    /// <summary>For an entity: whether its group is full, so that the call must not add data.</summary>
    internal bool MustNotGrow { get; init; }

    /// <summary>For an entity: the group that executes the call.</summary>
    internal GroupId Group { get; init; }

    /// <summary>For an entity: the group's secret, from <see cref="Levels.KeepsSecret"/> on. Null outside a cluster.</summary>
    internal string? Secret { get; init; }

    /// <summary>For an entity: the group's level. Outside a group it is the newest one.</summary>
    internal int Level { get => field == 0 ? Levels.Newest : field; init; }
}

/// <summary>A state that was written into memory.</summary>
internal sealed class WrittenState(WireWriter state) : IStateView
{
    public void Write(IBufferWriter<byte> output) => output.Write(state.Written);
}
