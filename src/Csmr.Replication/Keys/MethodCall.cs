using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>An entity of a <see cref="MethodCall"/>.</summary>
/// <param name="Position">Its position among the entities that the method can take. The home has 0.</param>
/// <param name="Epoch">How often its key was moved.</param>
public readonly record struct MethodKey(int Position, GroupId OriginalGroup, string Key, long Epoch);

/// <summary>
/// A method over several entities that are all in one group, as one plain command or read. The epochs stand in front of all other bytes,
/// because they are no part of the request: a retry has other ones after a move.
/// </summary>
/// <param name="Keys">The home, and then the other entities in the order of their positions.</param>
/// <param name="Invocation">The packed step that runs the method, without the states of the other entities.</param>
public sealed record MethodCall(MethodKey[] Keys, ReadOnlyMemory<byte> Invocation)
{
    public byte[] Pack()
    {
        var writer = WireWriter.Begin();
        writer.String(ReservedNames.GetName(CallKind.Method));
        writer.VarUInt((uint)Keys.Length);
        foreach (var key in Keys)
        {
            writer.VarUInt((ulong)key.Epoch);
        }

        foreach (var key in Keys)
        {
            writer.VarUInt((uint)key.Position);
            writer.String(key.OriginalGroup.Name);
            writer.String(key.Key);
        }

        writer.Raw(Invocation.Span);
        return writer.Finish();
    }

    /// <summary>Reads the bytes that follow its name; null if they are broken.</summary>
    internal static MethodCall? Read(ReadOnlyMemory<byte> body)
    {
        try
        {
            var reader = new WireReader(body);
            var keys = new MethodKey[reader.Count(4)];
            foreach (ref var key in keys.AsSpan())
            {
                key = key with { Epoch = reader.Number() };
            }

            var last = -1;
            foreach (ref var key in keys.AsSpan())
            {
                key = new MethodKey(int.CreateSaturating(reader.Number()), new GroupId(reader.String()), reader.String(), key.Epoch);
                SnapshotRules.Require(key.Position > last, "the entities of a method are not in order");
                last = key.Position;
            }

            return keys is [{ Position: 0 }, ..] ? new MethodCall(keys, body[reader.Position..]) : null;
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Returns the bytes that identify the request, wherever its keys are.</summary>
    /// <param name="body">The bytes that follow its name.</param>
    internal static ReadOnlyMemory<byte> SkipEpochs(ReadOnlyMemory<byte> body)
    {
        try
        {
            var reader = new WireReader(body);
            for (var left = reader.Count(1); left > 0; left--)
            {
                reader.Number();
            }

            return body[reader.Position..];
        }
        catch (WireFormatException)
        {
            return body;
        }
    }
}
