using System.Buffers;

namespace Csmr.Services.Schedules;

/// <summary>The snapshot of schedules: format, last token, number of schedules, then queue, name and members of each, sorted by queue and name.</summary>
internal static class ScheduleCodec
{
    private const byte Format = 1;

    // They share a byte with the rule for missed times.
    private const int PausedFlag = 64, ExtraFlag = 128;

    public static void Write(ScheduleState state, IBufferWriter<byte> output)
    {
        var writer = new WireWriter();
        writer.Raw(StateItems.Counter(Format, state.LastToken));
        writer.VarUInt((ulong)state.Count);
        foreach (var (queue, name, schedule) in state.From(""))
        {
            writer.String(queue);
            writer.String(name);
            WriteSchedule(schedule, writer);
            SnapshotFormat.FlushPiece(writer, output);
        }

        writer.MoveTo(output);
    }

    /// <summary>Reads a snapshot.</summary>
    /// <exception cref="WireFormatException">The bytes are not a snapshot.</exception>
    public static ScheduleState Read(ref WireReader reader, int machineVersion)
    {
        var state = new ScheduleState();
        state.Raise(machineVersion);
        SnapshotFormat.Require(ref reader, Format);
        state.RaiseToken(SnapshotFormat.NotNegative(ref reader));
        for (var left = reader.Count(14); left > 0; left--)
        {
            Add(reader.String(), ref reader, state);
        }

        reader.End();
        return state;
    }

    /// <summary>Returns the items: the last token, then each schedule under its queue's name, for a range of queues.</summary>
    public static IEnumerable<StateItem> Items(ScheduleState state, string from = "", string? to = null)
    {
        yield return new StateItem(null, StateItems.Counter(Format, state.LastToken));
        var writer = new WireWriter();
        foreach (var (queue, name, schedule) in state.From(from).TakeWhile(entry => StateItems.IsBefore(entry.Queue, to)))
        {
            writer.Clear();
            writer.String(name);
            WriteSchedule(schedule, writer);
            yield return new StateItem(queue, writer.ToArray());
        }
    }

    public static void Take(StateItem item, ScheduleState state)
    {
        if (item.Key is null)
        {
            state.RaiseToken(StateItems.ReadCounter(Format, item.Body));
            return;
        }

        var reader = new WireReader(item.Body);
        Add(item.Key, ref reader, state);
        reader.End();
    }

    public static void WriteSchedule(Schedule schedule, WireWriter writer)
    {
        writer.String(schedule.Cron);
        writer.String(schedule.Zone);
        writer.Value(schedule.Body);
        writer.Byte((byte)((int)schedule.Missed | (schedule.IsPaused ? PausedFlag : 0) | (schedule.ExtraMs > 0 ? ExtraFlag : 0)));
        if (schedule.ExtraMs > 0)
        {
            writer.VarUInt((ulong)schedule.ExtraMs);
        }

        foreach (var number in (ReadOnlySpan<long>)[schedule.GraceSeconds, schedule.AfterMs, schedule.DueMs, schedule.Attempts, schedule.Token, schedule.UntilMs, schedule.LeaseSeconds])
        {
            writer.VarUInt((ulong)number);
        }

        writer.String(schedule.Problem ?? "");
    }

    public static Schedule ReadSchedule(ref WireReader reader)
    {
        var (cron, zone, body, flags) = (reader.String(), reader.String(), reader.Value(), reader.Byte());
        var extraMs = (flags & ExtraFlag) != 0 ? SnapshotFormat.Positive(ref reader) : 0;
        return new(cron, zone, body, (MissedRuns)(flags & ~(PausedFlag | ExtraFlag)), reader.Number())
        {
            IsPaused = (flags & PausedFlag) != 0,
            ExtraMs = extraMs,
            AfterMs = reader.Number(),
            DueMs = reader.Number(),
            Attempts = reader.Number(),
            Token = reader.Number(),
            UntilMs = reader.Number(),
            LeaseSeconds = reader.Number(),
            Problem = reader.String() is { Length: > 0 } problem ? problem : null,
        };
    }

    private static void Add(string queue, ref WireReader reader, ScheduleState state)
    {
        var (name, schedule) = (reader.String(), ReadSchedule(ref reader));
        SnapshotFormat.Require(state.Find(queue, name) is null, "a schedule is there twice");
        SnapshotFormat.Require(schedule is { Missed: <= MissedRuns.All, Body.Kind: ValueKind.Null or ValueKind.Json } && schedule.Token <= state.LastToken, "a schedule has a wrong member");
        state.Set(queue, name, schedule);
    }
}
