using Csmr.Machines;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>The settings of a service, and the limits that all services have (WF6).</summary>
internal sealed class WorkflowSettings(MachineSettings given)
{
    /// <summary>The most bytes of one event with its payload.</summary>
    public const int EventBytesMax = 1 << 20;

    /// <summary>The most bytes of the actions of one turn.</summary>
    public const int TurnBytesMax = 4 << 20;

    public const int KeyBytesMax = 1024;

    // With one more event, this stays below the 4 MiB that a worker takes in one message.
    private const int TurnEventBytesMax = 2 << 20;

    private const long YearSeconds = 366 * 86_400;

    private static readonly SettingDefinition TurnEvents = new(
        "turnEventBytes", ValueType.Long, Value.Of(TurnEventBytesMax), "A turn gets new events until they have this size.")
    {
        Minimum = 1,
        Maximum = TurnEventBytesMax,
        Since = Replay.EndsWorkflows,
    };

    private static readonly SettingDefinition Activity = new(
        "activitySecondsMax", ValueType.Long, Value.Of(0), "An activity that has no result after this time is given out again. 0 is no limit.")
    {
        Minimum = 0,
        Maximum = YearSeconds,
        Since = Replay.EndsWorkflows,
    };

    private static readonly SettingDefinition Lease = new(
        "leaseSeconds", ValueType.Long, Value.Of(30), "The time after which work returns if its gateway has died.")
    {
        Minimum = 3,
        Maximum = 3600,
        Since = Replay.RunsWorkflows,
    };

    public static SettingDefinition Keep { get; } = new(
        "keepSeconds", ValueType.Long, Value.Of(7 * 86_400), "The time for which an instance stays after its end, unless it has failed.")
    {
        Minimum = 1,
        Maximum = 100 * YearSeconds,
        Since = Replay.RunsWorkflows,
    };

    public static SettingDefinition History { get; } = new(
        "historyBytesMax", ValueType.Long, Value.Of(16 << 20), "The most bytes of the events of one execution.")
    {
        Minimum = 4 << 10,
        Maximum = 256 << 20,
        Since = Replay.RunsWorkflows,
    };

    public static IReadOnlyList<SettingDefinition> Definitions { get; } = [Lease, Keep, History, TurnEvents, Activity];

    public long LeaseMs { get; } = 1000 * given[Lease.Name].AsLong();

    public long LastPartOfLeaseMs => LeaseMs / 3;

    /// <summary>The time of the manifest. The row of an expiry is due after it.</summary>
    public long KeepMs { get; } = 1000 * given[Keep.Name].AsLong();

    private long HistoryBytesMax { get; } = given[History.Name].AsLong();

    private long TurnEventBytes { get; } = given[TurnEvents.Name].AsLong();

    private long ActivitySecondsMax { get; } = given[Activity.Name].AsLong();

    /// <summary>Returns null for no limit.</summary>
    public long? FindActivityMsMax(int level) => level >= Activity.Since && ActivitySecondsMax > 0 ? 1000 * ActivitySecondsMax : null;

    public long GetKeepMs(ChosenSettings chosen) => chosen.KeepSeconds > 0 ? 1000 * chosen.KeepSeconds : KeepMs;

    /// <summary>Returns by how much an expiry comes later than its row says. So a choice changes no row.</summary>
    public long GetExpiryDelayMs(ChosenSettings chosen) => GetKeepMs(chosen) - KeepMs;

    public long GetHistoryBytesMax(ChosenSettings chosen) => chosen.HistoryBytesMax > 0 ? chosen.HistoryBytesMax : HistoryBytesMax;

    public long GetTurnEventBytes(int level) => level >= TurnEvents.Since ? TurnEventBytes : TurnEventBytesMax;
}
