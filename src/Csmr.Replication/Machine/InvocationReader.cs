using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Messages;

namespace Csmr.Replication.Machine;

/// <summary>Reads packed invocations of a group's machine and of <see cref="TransferOperations"/>, at the group's version.</summary>
internal sealed class InvocationReader(MachineFactory factory, GroupId self)
{
    // The footprint of a command is computed just before its execution, so each would be read twice.
    private (ReadOnlyMemory<byte> Packed, Invocation? Invocation, GroupId OriginalGroup) _lastRead;

    public void Forget() => _lastRead = default;

    public Invocation? Read(ReadOnlyMemory<byte> packed, out GroupId originalGroup)
    {
        if (!packed.IsEmpty && packed.Equals(_lastRead.Packed))
        {
            originalGroup = _lastRead.OriginalGroup;
            return _lastRead.Invocation;
        }

        (originalGroup, var plain) = ReservedNames.FindKind(packed.Span) switch
        {
            CallKind.MovedKey when MovedKeyCall.TryRead(packed, out var call) => (call.OriginalGroup, call.Invocation),
            CallKind.HeldKeys when HeldKeysCall.Read(ReservedNames.GetBody(packed)) is { } held => (KeyLocations.AllHeld, held.Invocation),
            _ => (self, packed),
        };
        var invocation = Read(plain);
        _lastRead = (packed, invocation, originalGroup);
        return invocation;
    }

    private Invocation? Read(ReadOnlyMemory<byte> packed)
    {
        var reader = new WireReader(packed);
        try
        {
            if (Invocation.Read(ref reader, factory.Definition, factory.Version) is { } invocation)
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
