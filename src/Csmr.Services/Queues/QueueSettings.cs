using Csmr.Services.Leases;

namespace Csmr.Services.Queues;

/// <summary>The settings of a service, or those that one queue has in their place. There, 0 leaves a setting to the service.</summary>
internal sealed record QueueSettings(long LeaseSecondsDefault, long AttemptsMax, long JobsMax, long DeadMax, long BodyBytesMax)
{
    /// <summary>In the order of the members.</summary>
    public static IReadOnlyList<SettingDefinition> Definitions { get; } =
    [
        Define(QueueOperations.LeaseSecondsDefault, 30, LeaseTime.SecondsMax, "The default length of a lease in seconds."),
        Define(QueueOperations.AttemptsMax, 5, 1_000_000, "The maximum number of attempts. A job that fails more often is dead."),
        Define(QueueOperations.JobsMax, 100_000, 10_000_000, "The maximum number of jobs in a queue, without dead ones."),
        Define(
            QueueOperations.DeadMax,
            1_000,
            100_000,
            "The number of dead jobs that a queue holds beside jobsMax. Each further one takes the place of a living job."),
        Define(QueueOperations.BodyBytesMax, 65_536, 64 << 20, "The maximum size of a body's JSON text in bytes."),
    ];

    public static QueueSettings None { get; } = new(0, 0, 0, 0, 0);

    public static QueueSettings Of(MachineSettings service) => Of([.. Definitions.Select(setting => service[setting.Name].AsLong())]);

    public static QueueSettings Read(ref WireReader reader)
    {
        var values = new long[Definitions.Count];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = SnapshotFormat.NotNegative(ref reader);
            SnapshotFormat.Require(values[i] <= Definitions[i].Maximum, "a queue has a wrong setting");
        }

        SnapshotFormat.Require(values.Max() > 0, "a queue has empty settings");
        return Of(values);
    }

    public void Write(WireWriter writer) => Array.ForEach(ToArray(), value => writer.VarUInt((ulong)value));

    /// <summary>Replaces the settings that a call has as arguments.</summary>
    public QueueSettings With(Invocation call) => Of([.. Definitions.Zip(
        ToArray(), (setting, value) => Math.Clamp(call.NumberOrNull(setting.Name) ?? value, 0, setting.Maximum!.Value))]);

    /// <summary>Fills in the settings that are left to the service.</summary>
    public QueueSettings Over(QueueSettings service) =>
        Of([.. ToArray().Zip(service.ToArray(), static (own, usual) => own > 0 ? own : usual)]);

    public Value ToValue()
    {
        var json = new JsonBuilder().BeginObject();
        foreach (var (setting, value) in Definitions.Zip(ToArray()))
        {
            json.Member(setting.Name).Number(value);
        }

        return json.EndObject().ToValue();
    }

    private static QueueSettings Of(long[] values) => new(values[0], values[1], values[2], values[3], values[4]);

    private static SettingDefinition Define(string name, long value, long maximum, string summary) =>
        new(name, ValueType.Long, Value.Of(value), summary) { Minimum = 1, Maximum = maximum };

    private long[] ToArray() => [LeaseSecondsDefault, AttemptsMax, JobsMax, DeadMax, BodyBytesMax];
}
