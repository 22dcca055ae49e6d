namespace Csmr.Workflows.Rules;

/// <summary>The settings of a service, and the limits that all services have (WF6).</summary>
internal sealed class WorkflowSettings(MachineSettings given)
{
    /// <summary>The most bytes of one event as JSON, with its payload.</summary>
    public const int EventBytesMax = 1 << 20;

    /// <summary>The most bytes of the actions of one turn.</summary>
    public const int TurnBytesMax = 4 << 20;

    public const int KeyBytesMax = 1024;

    private const long YearSeconds = 366 * 86_400;

    private static readonly SettingDefinition Lease = new(
        "leaseSeconds", ValueType.Long, Value.Of(30), "The time after which work returns if its gateway has died.")
    {
        Minimum = 3,
        Maximum = 3600,
        Since = Levels.RunsWorkflows,
    };

    private static readonly SettingDefinition Keep = new(
        "keepSeconds", ValueType.Long, Value.Of(7 * 86_400), "The time for which an instance stays after its end.")
    {
        Minimum = 1,
        Maximum = 100 * YearSeconds,
        Since = Levels.RunsWorkflows,
    };

    private static readonly SettingDefinition History = new(
        "historyBytesMax", ValueType.Long, Value.Of(16 << 20), "The most bytes of the events of one execution.")
    {
        Minimum = 4 << 10,
        Maximum = 256 << 20,
        Since = Levels.RunsWorkflows,
    };

    public static IReadOnlyList<SettingDefinition> Definitions { get; } = [Lease, Keep, History];

    public long LeaseMs { get; } = 1000 * given[Lease.Name].AsLong();

    public long LastPartOfLeaseMs => LeaseMs / 3;

    public long KeepMs { get; } = 1000 * given[Keep.Name].AsLong();

    public long HistoryBytesMax { get; } = given[History.Name].AsLong();
}
