using Csmr.Machines;
using Csmr.Workflows.Events;

namespace Csmr.Workflows.State;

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

    /// <summary>The time of its last take. Below <see cref="Replay.EndsWorkflows"/>, only a turn has it.</summary>
    public long TakenAtMs { get; init; }

    /// <summary>For a turn: the number of the last event of the inbox that its taker has got.</summary>
    public long LastEvent { get; init; }

    /// <summary>Null before its first take at <see cref="Replay.EndsWorkflows"/>.</summary>
    public FailedTakes? Failed { get; init; }

    /// <summary>The time at which it became ready for the first time.</summary>
    public long OfferedAtMs => Failed?.OfferedAtMs ?? WorkflowState.ToTimeMs(Since);

    public bool IsReady => DueAtMs == 0;

    public bool IsTask => Type.Kind is WorkKind.Activity or WorkKind.Operation;

    public static WorkRow Read(ref WireReader reader, int level) =>
        new(new WorkType(ReadFirst<WorkKind>(ref reader, level, out var hasFailed), reader.String(), reader.String()),
            Execution: reader.Number(), Event: reader.Bytes().ToArray())
        {
            DueAtMs = reader.Number(),
            Since = reader.Number(),
            Token = reader.Number(),
            Takes = reader.Number(),
            TakenAtMs = reader.Number(),
            LastEvent = reader.Number(),
            IsLeaseFresh = reader.Bool(),
            Failed = hasFailed ? ReadFailed(ref reader) : null,
        };

    public override void Write(WireWriter writer)
    {
        WriteFirst((byte)Type.Kind, isExtended: Failed is not null, writer);
        writer.String(Type.Name);
        writer.String(Type.Version);
        writer.VarUInt((ulong)Execution);
        writer.Bytes(Event);
        WriteNumbers(writer, DueAtMs, Since, Token, Takes, TakenAtMs, LastEvent);
        writer.Bool(IsLeaseFresh);
        if (Failed is { } failed)
        {
            WriteNumbers(writer, failed.OfferedAtMs, failed.Lost, failed.Rejected);
            writer.String(failed.Reason);
            writer.Bool(failed.IsStuck);
        }
    }

    private static FailedTakes ReadFailed(ref WireReader reader) =>
        new(reader.Number()) { Lost = reader.Number(), Rejected = reader.Number(), Reason = reader.String(), IsStuck = reader.Bool() };
}

/// <summary>The takes of some work that have ended without a result (WF8).</summary>
/// <param name="OfferedAtMs">The time at which the work became ready for the first time.</param>
internal sealed record FailedTakes(long OfferedAtMs)
{
    /// <summary>The takes whose worker or gateway has gone. The work may have run.</summary>
    public long Lost { get; init; }

    /// <summary>The takes that a worker or a gateway has given back, because it cannot do the work.</summary>
    public long Rejected { get; init; }

    /// <summary>Why the last one has ended.</summary>
    public string Reason { get; init; } = "";

    /// <summary>Whether the work needs a person.</summary>
    public bool IsStuck { get; init; }

    public long Count => Lost + Rejected;
}
