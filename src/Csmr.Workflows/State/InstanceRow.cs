using Csmr.Machines;
using Csmr.Workflows.Events;

namespace Csmr.Workflows.State;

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

    /// <summary>Null if no rule of <see cref="Replay.EndsWorkflows"/> has needed them yet. Only the history has its children then.</summary>
    public InstanceCounts? Counts { get; init; }

    public static InstanceRow Read(ref WireReader reader, int level) =>
        new(ReadFirst<WorkflowStatus>(ref reader, level, out var hasCounts),
            Name: reader.String(), Version: reader.String(), Execution: reader.Number(), CreatedAtMs: reader.Number())
        {
            UpdatedAtMs = reader.Number(),
            StartAtMs = reader.Number(),
            HistoryCount = reader.Number(),
            Bytes = reader.Number(),
            CustomStatus = ReadOptional(ref reader),
            Span = ReadOptional(ref reader),
            Counts = hasCounts ? new InstanceCounts(reader.Number(), reader.Number(), reader.Number()) : null,
        };

    public override void Write(WireWriter writer)
    {
        WriteFirst((byte)Status, isExtended: Counts is not null, writer);
        writer.String(Name);
        writer.String(Version);
        WriteNumbers(writer, Execution, CreatedAtMs, UpdatedAtMs, StartAtMs, HistoryCount, Bytes);
        WriteOptional(CustomStatus, writer);
        WriteOptional(Span, writer);
        if (Counts is { } counts)
        {
            WriteNumbers(writer, counts.NextAction, counts.RaisedBytes, counts.EndedChildren);
        }
    }
}

/// <summary>Counts that save a rule from reading the history.</summary>
/// <param name="NextAction">No action of the history has this number, or a higher one.</param>
/// <param name="RaisedBytes">The part of <see cref="InstanceRow.Bytes"/> that raised events take.</param>
/// <param name="EndedChildren">The next number in <see cref="Table.EndedChild"/>.</param>
internal sealed record InstanceCounts(long NextAction, long RaisedBytes, long EndedChildren);
