using Csmr.Workflows.Events;

namespace Csmr.Workflows.State;

/// <summary>The tables that each instance has. Snapshots store the numbers.</summary>
internal enum Table : byte
{
    /// <summary>One <see cref="InstanceRow"/>, with the number 0.</summary>
    Instance = 0,

    /// <summary>An <see cref="EventRow"/> for each number from 0 on. It only grows until the next execution.</summary>
    History = 1,

    /// <summary>An <see cref="EventRow"/> for each event that no finished turn has seen.</summary>
    Inbox = 2,

    /// <summary>A <see cref="WorkRow"/> for everything that the instance waits for.</summary>
    Work = 3,
}

internal readonly record struct Place(string Key, Table Table, long Number) : IComparable<Place>
{
    public int CompareTo(Place other) => string.CompareOrdinal(Key, other.Key) is not 0 and var byKey ? byKey
        : Table != other.Table ? (int)Table - (int)other.Table
        : Number.CompareTo(other.Number);
}

/// <summary>An immutable part of an instance. A change writes few rows, so it costs the same in a long history.</summary>
internal abstract record Row
{
    public static Row Read(Table table, ref WireReader reader) => table switch
    {
        Table.Instance => InstanceRow.Read(ref reader),
        Table.History or Table.Inbox => new EventRow(reader.Bytes().ToArray()),
        Table.Work => WorkRow.Read(ref reader),
        _ => throw new WireFormatException($"a workflow has no table {table}"),
    };

    public abstract void Write(WireWriter writer);

    protected static string? ReadOptional(ref WireReader reader) => reader.Bool() ? reader.String() : null;

    protected static void WriteOptional(string? text, WireWriter writer)
    {
        writer.Bool(text is not null);
        if (text is not null)
        {
            writer.String(text);
        }
    }

    protected static void WriteNumbers(WireWriter writer, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            writer.VarUInt((ulong)number);
        }
    }

    protected static TEnum ReadEnum<TEnum>(ref WireReader reader)
        where TEnum : struct, Enum =>
        (TEnum)Enum.ToObject(typeof(TEnum), reader.Byte()) is var value && Enum.IsDefined(value)
            ? value
            : throw new WireFormatException($"a workflow has an unknown {typeof(TEnum).Name}");
}

/// <summary>A <see cref="WorkflowEvent"/> as JSON.</summary>
internal sealed record EventRow(byte[] Json) : Row
{
    public override void Write(WireWriter writer) => writer.Bytes(Json);
}

/// <summary>What an instance is, and how far it has come.</summary>
/// <param name="Execution">Each start, and each continuation as new, gets another number.</param>
internal sealed record InstanceRow(WorkflowStatus Status, string Name, string Version, long Execution, long CreatedAtMs) : Row
{
    public long UpdatedAtMs { get; init; }

    /// <summary>The first turn waits for this time.</summary>
    public long StartAtMs { get; init; }

    public long HistoryCount { get; init; }

    /// <summary>The size of the history and the inbox.</summary>
    public long Bytes { get; init; }

    public string? CustomStatus { get; init; }

    /// <summary>The workflow's span in its trace, as the worker of the last turn has described it.</summary>
    public string? Span { get; init; }

    public static InstanceRow Read(ref WireReader reader) =>
        new(ReadEnum<WorkflowStatus>(ref reader), reader.String(), reader.String(), reader.Number(), reader.Number())
        {
            UpdatedAtMs = reader.Number(),
            StartAtMs = reader.Number(),
            HistoryCount = reader.Number(),
            Bytes = reader.Number(),
            CustomStatus = ReadOptional(ref reader),
            Span = ReadOptional(ref reader),
        };

    public override void Write(WireWriter writer)
    {
        writer.Byte((byte)Status);
        writer.String(Name);
        writer.String(Version);
        WriteNumbers(writer, Execution, CreatedAtMs, UpdatedAtMs, StartAtMs, HistoryCount, Bytes);
        WriteOptional(CustomStatus, writer);
        WriteOptional(Span, writer);
    }
}

/// <summary>Work is ready, or taken until its lease ends, or it waits for its time.</summary>
/// <param name="Execution">The execution that has asked for it.</param>
/// <param name="Event">The action of a task or timer; else empty.</param>
internal sealed record WorkRow(WorkType Type, long Execution, byte[] Event) : Row
{
    /// <summary>The number of the turn in <see cref="Table.Work"/>. An instance has one at most (WF1).</summary>
    public const long TurnNumber = 0;

    /// <summary>The end of its pause, or of the first or last part of its lease, or the time of its timer; 0 if it is ready.</summary>
    public long DueAtMs { get; init; }

    /// <summary>Whether it is in the first part of its lease.</summary>
    public bool IsLeaseFresh { get; init; }

    /// <summary>A number from the moment at which it became ready.</summary>
    public long Since { get; init; }

    /// <summary>Names its last take; 0 if that has given it back. It counts until the next take, also after the lease.</summary>
    public long Token { get; init; }

    public long Takes { get; init; }

    /// <summary>For a turn: the time of its take.</summary>
    public long TakenAtMs { get; init; }

    /// <summary>For a turn: the number of the last event of the inbox that its taker has got.</summary>
    public long LastEvent { get; init; }

    public bool IsReady => DueAtMs == 0;

    public bool IsTask => Type.Kind is WorkKind.Activity or WorkKind.Operation;

    public static WorkRow Read(ref WireReader reader) =>
        new(new WorkType(ReadEnum<WorkKind>(ref reader), reader.String(), reader.String()), reader.Number(), reader.Bytes().ToArray())
        {
            DueAtMs = reader.Number(),
            Since = reader.Number(),
            Token = reader.Number(),
            Takes = reader.Number(),
            TakenAtMs = reader.Number(),
            LastEvent = reader.Number(),
            IsLeaseFresh = reader.Bool(),
        };

    public override void Write(WireWriter writer)
    {
        writer.Byte((byte)Type.Kind);
        writer.String(Type.Name);
        writer.String(Type.Version);
        writer.VarUInt((ulong)Execution);
        writer.Bytes(Event);
        WriteNumbers(writer, DueAtMs, Since, Token, Takes, TakenAtMs, LastEvent);
        writer.Bool(IsLeaseFresh);
    }
}
