using System.Runtime.CompilerServices;
using Csmr.Machines;
using Csmr.Machines.RowMachines;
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

    /// <summary>A <see cref="ChildRow"/> for each child that may still run, or whose descendants may. It outlives an execution.</summary>
    Child = 4,

    /// <summary>A <see cref="ChildRow"/> for each of the last children that have left <see cref="Child"/>, for a purge.</summary>
    EndedChild = 5,
}

internal readonly record struct RowKey(string Key, Table Table, long Number) : IComparable<RowKey>
{
    /// <summary>The table and the number, at the end of a packed key.</summary>
    public const int PlaceBytes = 1 + sizeof(long);

    public static Table ReadTable(ReadOnlyMemory<byte> packed) => (Table)packed.Span[^PlaceBytes];

    public static long ReadNumber(ReadOnlyMemory<byte> packed) => new SortKeyReader(packed[^sizeof(long)..]).Number();

    public byte[] Pack() => RowState.BeginKey(Key).Byte((byte)Table).Number(Number).Finish();

    public int CompareTo(RowKey other) => string.CompareOrdinal(Key, other.Key) is not 0 and var byKey ? byKey
        : Table != other.Table ? (int)Table - (int)other.Table
        : Number.CompareTo(other.Number);
}

/// <summary>An immutable part of an instance. A change writes few rows, so it costs the same in a long history.</summary>
internal abstract record Row
{
    // From Replay.EndsWorkflows on, this bit of a row's first byte says that further members follow its end.
    private const byte Extended = 0x80;

    public static Row Read(Table table, ref WireReader reader, int level) => table switch
    {
        Table.Instance => InstanceRow.Read(ref reader, level),
        Table.History or Table.Inbox => new EventRow(reader.Bytes().ToArray()),
        Table.Work => WorkRow.Read(ref reader, level),
        Table.Child or Table.EndedChild when level >= Replay.EndsWorkflows => ChildRow.Read(ref reader),
        _ => throw new WireFormatException($"a workflow has no table {(int)table}"),
    };

    public static Row Read(Table table, ReadOnlyMemory<byte> packed, int level)
    {
        var reader = new WireReader(packed);
        return Read(table, ref reader, level);
    }

    public abstract void Write(WireWriter writer);

    public byte[] Pack()
    {
        var writer = WireWriter.Begin();
        Write(writer);
        return writer.Finish();
    }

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

    protected static void WriteFirst(byte value, bool isExtended, WireWriter writer) =>
        writer.Byte(isExtended ? (byte)(value | Extended) : value);

    protected static TEnum ReadFirst<TEnum>(ref WireReader reader, int level, out bool isExtended)
        where TEnum : struct, Enum
    {
        var first = reader.Byte();
        isExtended = level >= Replay.EndsWorkflows && first >= Extended;
        var value = Unsafe.BitCast<byte, TEnum>(isExtended ? (byte)(first - Extended) : first);
        return Enum.IsDefined(value) ? value : throw new WireFormatException($"a workflow has an unknown {typeof(TEnum).Name}");
    }
}

/// <summary>A <see cref="WorkflowEvent"/> as JSON.</summary>
internal sealed record EventRow(byte[] Json) : Row
{
    /// <summary>Whether it is of the type <see cref="EventTypes.Raised"/>. That needs no parser, because the type comes first.</summary>
    public bool IsRaised => Json.AsSpan().StartsWith("{\"type\":\"event-raised\""u8);

    public bool IsRewound => Json.AsSpan().StartsWith("{\"type\":\"rewound\""u8);

    public WorkflowEvent Read() => WorkflowEvent.Read(Json);

    public override void Write(WireWriter writer) => writer.Bytes(Json);
}

/// <summary>A child of an instance.</summary>
/// <param name="Execution">The execution that has started it.</param>
/// <param name="Id">The number that the workflow's code gave it.</param>
internal sealed record ChildRow(string Key, long Execution, long Id, bool AwaitsResult) : Row
{
    // An odd number with mixed bits. So the children of two executions get different numbers.
    private const long Mixer = 0x2545F4914F6CDD1D;

    /// <summary>Its number in <see cref="Table.Child"/>. Each message of the child has what is needed for it.</summary>
    public static long ToNumber(long execution, long id) => unchecked((execution * Mixer) + id) & long.MaxValue;

    public static ChildRow Read(ref WireReader reader) => new(reader.String(), reader.Number(), reader.VarInt(), reader.Bool());

    public override void Write(WireWriter writer)
    {
        writer.String(Key);
        writer.VarUInt((ulong)Execution);
        writer.VarInt(Id);
        writer.Bool(AwaitsResult);
    }
}
