using System.Buffers.Binary;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>A composite operation, as its groups get it in <see cref="Machine.Command.Invocation"/>.</summary>
/// <param name="Destinations">The groups that execute steps, in order of their names (ordinally), each once: D(m).</param>
/// <param name="Program">The steps and arguments; see <see cref="ICompositeLanguage"/>.</param>
public sealed record MulticastCall(IReadOnlyList<GroupId> Destinations, ReadOnlyMemory<byte> Program)
{
    private const byte FormatVersion = 1;

    // This format has the fingerprint of the request.
    private const byte FormatVersionWithRequest = 2;

    // This one also has the head of a split call.
    private const byte SplitFormatVersion = 3;

    /// <summary>
    /// The fingerprint of the call as it would be if no key had been moved. It is the same in every try. It is set if the call uses moved keys, or moves keys; else null, and the fingerprint of the call itself counts.
    /// </summary>
    public ulong? Request { get; init; }

    /// <summary>Null unless <see cref="Program"/> is a share of a <see cref="SplitCall"/>. A share has a <see cref="Request"/>.</summary>
    internal SplitHead? Split { get; init; }

    /// <summary>Groups of one operation, at most.</summary>
    public const int DestinationsMax = 64;

    /// <summary>Packs it.</summary>
    /// <returns>The bytes.</returns>
    public byte[] Pack()
    {
        var writer = WireWriter.Begin(Program.Length + 64);
        writer.Byte(Request is null ? FormatVersion : Split is null ? FormatVersionWithRequest : SplitFormatVersion);
        if (Request is { } request)
        {
            writer.UInt64(request);
            Split?.Write(writer);
        }

        writer.VarUInt((uint)Destinations.Count);
        foreach (var group in Destinations)
        {
            writer.String(group.Name);
        }

        writer.Bytes(Program.Span);
        return writer.Finish();
    }

    /// <summary>Reads the output of <see cref="Pack"/>; the program is a slice of the bytes.</summary>
    /// <param name="bytes">The bytes.</param>
    /// <returns>The call.</returns>
    /// <exception cref="WireFormatException">The bytes are no composite call.</exception>
    public static MulticastCall Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var version = reader.Byte();
        if (version is not (FormatVersion or FormatVersionWithRequest or SplitFormatVersion))
        {
            throw new WireFormatException($"unknown format {version} of a composite call");
        }

        ulong? request = version == FormatVersion ? null : reader.UInt64();
        var split = version == SplitFormatVersion ? SplitHead.Read(ref reader) : null;
        var groups = new GroupId[reader.Count(2)];
        for (var i = 0; i < groups.Length; i++)
        {
            groups[i] = new GroupId(reader.String());
            if (i > 0 && string.CompareOrdinal(groups[i - 1].Name, groups[i].Name) >= 0)
            {
                throw new WireFormatException("the groups of a composite call are not in order");
            }
        }

        if (groups.Length is 0 or > DestinationsMax || split?.Lead >= groups.Length)
        {
            throw new WireFormatException($"a composite call has {groups.Length} groups");
        }

        var program = reader.Bytes();
        reader.End();
        return new MulticastCall(groups, program) { Request = request, Split = split };
    }

    /// <summary>Computes the fingerprint of the request, which is the same in every try.</summary>
    /// <param name="packed">The packed call.</param>
    /// <returns>The fingerprint.</returns>
    public static ulong GetRequestFingerprint(ReadOnlySpan<byte> packed) =>
        packed is [FormatVersionWithRequest or SplitFormatVersion, ..] && packed.Length > sizeof(ulong)
            ? BinaryPrimitives.ReadUInt64LittleEndian(packed[1..])
            : SessionTable.Fingerprint(packed);

    /// <summary>Reads the head of a packed <see cref="SplitCall"/>; null for other bytes.</summary>
    internal static SplitHead? FindSplit(ReadOnlyMemory<byte> packed)
    {
        if (packed.Span is not [SplitFormatVersion, ..])
        {
            return null;
        }

        try
        {
            var reader = new WireReader(packed[1..]);
            _ = reader.UInt64();
            return SplitHead.Read(ref reader);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Returns a packed call without its format and request fingerprint.</summary>
    internal static ReadOnlySpan<byte> GetContent(ReadOnlySpan<byte> packed) =>
        packed is [FormatVersionWithRequest, ..] && packed.Length > sizeof(ulong) ? packed[(1 + sizeof(ulong))..] : packed.IsEmpty ? packed : packed[1..];

    /// <summary>Finds the position of a group among the destinations, or -1.</summary>
    internal int IndexOf(GroupId group)
    {
        for (var i = 0; i < Destinations.Count; i++)
        {
            if (Destinations[i] == group)
            {
                return i;
            }
        }

        return -1;
    }

    internal bool HasAllGroupsOf(MulticastCall other)
    {
        for (var i = 0; i < other.Destinations.Count; i++)
        {
            if (IndexOf(other.Destinations[i]) < 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Packs the results of a group's steps into the outcome with which the group answers.</summary>
    /// <param name="results">The results.</param>
    /// <returns>The outcome.</returns>
    public static Outcome PackResults(IEnumerable<SettledStep> results)
    {
        // A finished step has 7 values and its fields.
        var values = new List<Value>(12);
        foreach (var (step, result, slot) in results)
        {
            values.Add(Value.Of(step));
            values.Add(Value.Of(slot.Number));
            values.Add(Value.Of((long)result.Kind));
            if (result.Outcome is not { } outcome)
            {
                continue;
            }

            values.Add(Value.Of((long)outcome.Kind));
            values.Add(Value.Of(outcome.Code));
            values.Add(Value.Of(outcome.Message));
            values.Add(Value.Of(outcome.Fields.Length));
            values.AddRange(outcome.Fields);
        }

        return Outcome.Done([.. values]);
    }

    /// <summary>Reads the output of <see cref="PackResults"/>.</summary>
    /// <param name="outcome">A group's answer to a composite call.</param>
    /// <returns>The results of the group's steps.</returns>
    /// <exception cref="WireFormatException">The outcome is no such answer.</exception>
    public static IReadOnlyList<SettledStep> ReadResults(Outcome outcome)
    {
        var results = new List<SettledStep>();
        var fields = new ResultFields(outcome.Fields);
        while (!fields.IsAtEnd)
        {
            var step = (int)fields.Number(int.MaxValue);
            var slot = new Slot(fields.Number(long.MaxValue));
            var kind = (StepResultKind)fields.Number((long)StepResultKind.Undone);
            results.Add(new SettledStep(step, new StepResult(kind, kind == StepResultKind.Settled ? fields.Outcome() : null), slot));
        }

        return results;
    }

    /// <summary>Reads the fields of packed results one by one.</summary>
    private ref struct ResultFields(ReadOnlySpan<Value> fields)
    {
        private ReadOnlySpan<Value> _rest = fields;

        public readonly bool IsAtEnd => _rest.IsEmpty;

        public long Number(long max)
        {
            var number = Next(ValueKind.Long).AsLong();
            return number >= 0 && number <= max ? number : throw new WireFormatException($"{number} is out of range in an answer to a composite call");
        }

        public Outcome Outcome()
        {
            var kind = (OutcomeKind)Number((long)OutcomeKind.Fault);
            var (code, message) = (Next(ValueKind.String).AsString(), Next(ValueKind.String).AsString());
            var count = (int)Number(_rest.Length);
            if (count > _rest.Length || (kind == OutcomeKind.Done ? code.Length + message.Length : count) > 0)
            {
                throw new WireFormatException("an answer to a composite call holds an outcome that is none");
            }

            var own = _rest[..count].ToArray();
            _rest = _rest[count..];
            return kind switch
            {
                OutcomeKind.Done => Csmr.Outcome.Done(own),
                OutcomeKind.Refused => Csmr.Outcome.Refused(code, message),
                _ => Csmr.Outcome.Fault(code, message),
            };
        }

        private Value Next(ValueKind kind)
        {
            if (_rest.IsEmpty || _rest[0].Kind != kind)
            {
                throw new WireFormatException($"an answer to a composite call lacks a field of kind {kind}");
            }

            var value = _rest[0];
            _rest = _rest[1..];
            return value;
        }
    }
}

/// <summary>A step of a composite operation that has ended.</summary>
/// <param name="Step">The step.</param>
/// <param name="Result">Its result.</param>
/// <param name="Slot">The slot at which it ended; at another group, the slot at which the result arrived.</param>
public readonly record struct SettledStep(int Step, StepResult Result, Slot Slot);
