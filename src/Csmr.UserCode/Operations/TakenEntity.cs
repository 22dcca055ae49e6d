using Csmr.Machines.Messages;
using Csmr.UserCode.Entities;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Operations;

/// <summary>All that an operation needs to treat an entity as its own group would (OP4).</summary>
internal sealed record TakenEntity
{
    public required string Key { get; init; }

    /// <summary>Null if the entity is new.</summary>
    public required EntityBytes? Stored { get; init; }

    public required LaterCall[] LaterCalls { get; init; }

    /// <inheritdoc cref="EntityCall.IsStrict"/>
    public required bool IsStrict { get; init; }

    /// <summary>The time of its group.</summary>
    public required long TimeMs { get; init; }

    /// <summary>How much its outbox can still take.</summary>
    public required OutboxRoom OutboxRoom { get; init; }

    /// <summary>Its <see cref="MemberHashes"/>.</summary>
    public required ReadOnlyMemory<byte> Members { get; init; }

    public required Dictionary<string, Value> Settings { get; init; }

    /// <summary>The last migration of its group's build. It is written only if there is one, or a secret.</summary>
    public int Migration { get; init; }

    /// <summary>The secret of its group. So two groups that run one operation get the same random numbers.</summary>
    public string? Secret { get; init; }

    public static TakenEntity Read(Value packed)
    {
        var reader = new WireReader(packed.AsJson());
        return new TakenEntity
        {
            Key = reader.String(),
            Stored = ReadState(ref reader),
            LaterCalls = Entities.LaterCalls.Read(ref reader),
            IsStrict = reader.Bool(),
            TimeMs = reader.Number(),
            OutboxRoom = OutboxRoom.Read(ref reader),
            Members = reader.Bytes(),
            Settings = ReadSettings(ref reader),
            Migration = reader.Remaining > 0 ? int.CreateSaturating(reader.Number()) : 0,
            Secret = reader.Remaining > 0 ? reader.String() : null,
        };
    }

    public static EntityBytes? ReadState(ref WireReader reader) => reader.Bool() ? new EntityBytes(reader.Bytes(), reader.Bytes()) : null;

    public static void WriteState(EntityBytes? state, WireWriter writer)
    {
        writer.Bool(state is not null);
        if (state is var (json, notes))
        {
            writer.Bytes(json.Span);
            writer.Bytes(notes.Span);
        }
    }

    public Value Pack()
    {
        var writer = WireWriter.Begin();
        writer.String(Key);
        WriteState(Stored, writer);
        Entities.LaterCalls.Write(LaterCalls, writer);
        writer.Bool(IsStrict);
        writer.VarUInt((ulong)TimeMs);
        OutboxRoom.Write(writer);
        writer.Bytes(Members.Span);
        writer.VarUInt((uint)Settings.Count);
        foreach (var (name, value) in Settings)
        {
            writer.String(name);
            writer.Value(value);
        }

        if (Migration > 0 || Secret is not null)
        {
            writer.VarUInt((uint)Migration);
        }

        if (Secret is not null)
        {
            writer.String(Secret);
        }

        return Value.OfJson(writer.Finish());
    }

    private static Dictionary<string, Value> ReadSettings(ref WireReader reader)
    {
        var settings = new Dictionary<string, Value>();
        for (var left = reader.Count(2); left > 0; left--)
        {
            settings[reader.String()] = reader.Value();
        }

        return settings;
    }
}
