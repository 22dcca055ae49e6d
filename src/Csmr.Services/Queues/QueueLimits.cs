using System.Collections.Immutable;
using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <summary>Limits how many jobs of a queue workers get, and has the queue's own settings. Immutable.</summary>
/// <param name="TakenMax">The most jobs that are taken at once; null for any number.</param>
/// <param name="TakesPerSecond">The most takes in any second; null for any number.</param>
internal sealed record QueueLimits(long? TakenMax, long? TakesPerSecond)
{
    private const long SecondMs = 1000;

    // The takes of one such period count as made at the time of the last one. So the list stays short, and the limit holds.
    private const long PeriodMs = 50;

    // Stands before the settings, if there are any. No limit has this value.
    private const long SettingsMark = -2;

    public static QueueLimits None { get; } = new(null, null);

    /// <summary>See <see cref="Replay.ConfiguresQueues"/>.</summary>
    public QueueSettings Settings { get; init; } = QueueSettings.None;

    /// <summary>The takes of the last second, the oldest first.</summary>
    public ImmutableArray<(long AtMs, long Count)> Takes { get; init; } = [];

    /// <summary>When the oldest take ends to count, if the takes have reached their limit; otherwise <see cref="long.MaxValue"/>.</summary>
    public long FreeAtMs => Takes.Sum(static takes => takes.Count) >= TakesPerSecond && Takes is [var oldest, ..]
        ? oldest.AtMs + SecondMs
        : long.MaxValue;

    public QueueLimits? NullIfNone() => (TakenMax ?? TakesPerSecond) is null && Settings == QueueSettings.None ? null : this;

    public QueueLimits WithoutOldTakes(long nowMs) => this with { Takes = [.. ListRecent(nowMs)] };

    public bool Allow(long taken, long nowMs) =>
        !(taken >= TakenMax) && !(TakesPerSecond is { } most && ListRecent(nowMs).Sum(static takes => takes.Count) >= most);

    public QueueLimits AfterTake(long nowMs)
    {
        if (TakesPerSecond is null)
        {
            return this;
        }

        var earlier = ListRecent(nowMs).ToLookup(takes => takes.AtMs / PeriodMs == nowMs / PeriodMs);
        return this with { Takes = [.. earlier[false], (nowMs, earlier[true].Sum(static takes => takes.Count) + 1)] };
    }

    public void Write(WireWriter writer)
    {
        if (Settings != QueueSettings.None)
        {
            writer.VarInt(SettingsMark);
            Settings.Write(writer);
        }

        writer.VarInt(TakenMax ?? -1);
        writer.VarInt(TakesPerSecond ?? -1);
        writer.VarUInt((uint)Takes.Length);
        foreach (var (atMs, count) in Takes)
        {
            writer.VarUInt((ulong)atMs);
            writer.VarUInt((ulong)count);
        }
    }

    public static QueueLimits Read(ref WireReader reader, int version)
    {
        var first = reader.VarInt();
        var hasSettings = first == SettingsMark && version >= Replay.ConfiguresQueues;
        var settings = hasSettings ? QueueSettings.Read(ref reader) : QueueSettings.None;
        var takenMax = hasSettings ? reader.VarInt() : first;
        var perSecond = reader.VarInt();
        var hasAny = hasSettings || Math.Max(takenMax, perSecond) >= 0;
        SnapshotFormat.Require(Math.Min(takenMax, perSecond) >= -1 && hasAny, "a queue has a wrong limit");
        var takes = new (long, long)[reader.Count(2)];
        for (var i = 0; i < takes.Length; i++)
        {
            takes[i] = (SnapshotFormat.NotNegative(ref reader), SnapshotFormat.Positive(ref reader));
        }

        return new(takenMax < 0 ? null : takenMax, perSecond < 0 ? null : perSecond) { Takes = [.. takes], Settings = settings };
    }

    private IEnumerable<(long AtMs, long Count)> ListRecent(long nowMs) => Takes.Where(takes => takes.AtMs > nowMs - SecondMs);
}
