using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Messages;

namespace Csmr.Replication.Machine;

/// <summary>Reads packed invocations of a group's machine and of <see cref="TransferOperations"/>, at the group's version.</summary>
internal sealed class InvocationReader(MachineFactory factory, GroupShards shards, GroupId self)
{
    // The footprint of a command is computed just before its execution, so each would be read twice.
    private (ReadOnlyMemory<byte> Packed, Invocation? Invocation, GroupId OriginalGroup, GroupId Shard, MethodCall? Method) _lastRead;

    public void Forget() => _lastRead = default;

    /// <summary>
    /// Reads a call. For a <see cref="MethodCall"/>, it returns the step that runs the method, and the group of its home.
    /// </summary>
    public Invocation? Read(ReadOnlyMemory<byte> packed, out GroupId originalGroup)
    {
        if (packed.IsEmpty || !packed.Equals(_lastRead.Packed))
        {
            var kind = ReservedNames.FindKind(packed.Span);
            var isMethod = kind == CallKind.Method && factory.Level >= Levels.RunsMethods;
            var method = isMethod ? MethodCall.Read(ReservedNames.GetBody(packed)) : null;
            var held = kind == CallKind.HeldKeys ? HeldKeysCall.Read(ReservedNames.GetBody(packed)) : null;
            var (shard, plain) = method is not null ? (method.Keys[0].OriginalGroup, method.Invocation)
                : held is var (store, inner) ? (store.Originals[0], inner)
                : MovedKeyCall.TryRead(packed, out var call) ? (call.OriginalGroup, call.Invocation)
                : (self, packed);
            var invocation = Read(plain, shards.FindCode(shard)?.Type.Definition);
            invocation = method is null || RunsMethod(invocation, method) ? invocation : null;
            _lastRead = (packed, invocation, held is null ? shard : KeyLocations.AllHeld, shard, method);
        }

        originalGroup = _lastRead.OriginalGroup;
        return _lastRead.Invocation;
    }

    /// <summary>Finds a shard of the service that a call is for.</summary>
    public GroupId FindShard(ReadOnlyMemory<byte> packed)
    {
        Read(packed, out _);
        return _lastRead.Shard;
    }

    /// <summary>Finds the entities of a call that the group can read; null if it is no <see cref="MethodCall"/>.</summary>
    public MethodCall? FindMethod(ReadOnlyMemory<byte> packed) =>
        ReservedNames.FindKind(packed.Span) == CallKind.Method && Read(packed, out _) is not null ? _lastRead.Method : null;

    private static bool RunsMethod(Invocation? step, MethodCall method) =>
        step is { Operation.PassesStates: true } && Executor.GetKey(step) == method.Keys[0].Key;

    private Invocation? Read(ReadOnlyMemory<byte> packed, MachineDefinition? machine)
    {
        var reader = new WireReader(packed);
        try
        {
            if (machine is not null && Invocation.Read(ref reader, machine, factory.Version) is { } invocation)
            {
                // V2: below its level, an operation is as unknown as it is to an older release.
                return invocation.Operation.Level <= factory.Level ? invocation : null;
            }

            reader = new WireReader(packed);
            if (factory.Level >= Replay.SendsMessages
                && Invocation.Read(ref reader, MessageOperations.DefinitionAt(factory.Level)) is { } step)
            {
                return step;
            }

            reader = new WireReader(packed);
            return Invocation.Read(ref reader, TransferOperations.Definition, TransferOperations.Definition.VersionAt(factory.Level, 0));
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
