namespace Csmr.Services.Schedules;

/// <summary>The value of a schedule's row.</summary>
internal static class ScheduleCodec
{
    // They share a byte with the rule for missed times.
    private const int PausedFlag = 64, ExtraFlag = 128;

    public static Schedule Unpack(ReadOnlyMemory<byte> value)
    {
        var reader = new WireReader(value);
        return Read(ref reader);
    }

    public static byte[] Pack(Schedule schedule)
    {
        var writer = WireWriter.Begin();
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
        return writer.Finish();
    }

    public static Schedule Read(ref WireReader reader)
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
}
