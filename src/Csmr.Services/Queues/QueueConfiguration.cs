using Csmr.Machines;
using static Csmr.Services.Queues.QueueOperations;

namespace Csmr.Services.Queues;

/// <summary>
/// The operations on the settings of one queue. They are apart from <c>set-limits</c>, which replaces all that it knows: programs send it
/// at each start, and must not undo an operator's change.
/// </summary>
internal static class QueueConfiguration
{
    private const string TooManyDead = "queue.too-many-dead";

    public static Operation<QueueMachine>[] Operations => [Configure, Show];

    private static Operation<QueueMachine> Show => new(new()
    {
        Name = "queue-settings",
        Summary = "Shows the settings that hold for a queue.",
        Access = OperationAccess.Read,
        Since = Replay.ConfiguresQueues,
        Parameters = [Queue],
        Fields = [Field("settings", "The settings that hold for the queue."), Field("defaults", "The settings in the manifest.")],
        KeyParameters = ["queue"],
        Example = """{"settings":{"leaseSecondsDefault":30,"attemptsMax":10,"jobsMax":100000,"deadMax":1000,"bodyBytesMax":65536},"""
            + "\"defaults\":" + """{"leaseSecondsDefault":30,"attemptsMax":5,"jobsMax":100000,"deadMax":1000,"bodyBytesMax":65536}}""",
    })
    {
        Apply = static (machine, call, _) => Describe(machine, machine.Open(call.Text("queue"))),
    };

    private static Operation<QueueMachine> Configure => new(Show.Definition with
    {
        Name = "configure-queue",
        Summary = "Changes settings of one queue. The settings that the call leaves out stay as they are.",
        Access = OperationAccess.Update,
        Parameters = [Queue, .. QueueSettings.Definitions.Select(Parameter)],
        Refusals = [new RefusalDefinition(TooManyDead, "Only below level 11: the queue has more dead jobs than the new deadMax.")],
    })
    {
        Apply = OnQueue(Change, Refuse),
    };

    private static Outcome? Refuse(QueueMachine machine, JobQueue queue, Invocation call, long nowMs)
    {
        var deadMax = queue.OwnSettings.With(call).Over(machine.Defaults).DeadMax;
        var dead = queue.CountAllAt(nowMs).Dead;
        return dead > deadMax && machine.Version < Levels.KeepsFailedWork
            ? Outcome.Refused(TooManyDead, $"The queue has {dead} dead jobs, but deadMax would be {deadMax}. Remove or redrive some first.")
            : null;
    }

    private static Outcome Change(QueueMachine machine, JobQueue queue, Invocation call, long nowMs)
    {
        var limits = (queue.Limits ?? QueueLimits.None) with { Settings = queue.OwnSettings.With(call) };
        queue.Limits = limits.NullIfNone();
        return Describe(machine, queue);
    }

    private static Outcome Describe(QueueMachine machine, JobQueue queue) =>
        Outcome.Done(queue.Settings.ToValue(), machine.Defaults.ToValue());

    private static ParameterDefinition Parameter(SettingDefinition setting) =>
        new(setting.Name, ValueType.Long, $"{setting.Summary} With 0, the manifest's value holds again.")
        {
            IsOptional = true,
            Minimum = 0,
            Maximum = setting.Maximum,
        };

    private static FieldDefinition Field(string name, string summary) => new(
        name,
        ValueType.Record([.. QueueSettings.Definitions.Select(static one => new FieldDefinition(one.Name, one.Type, one.Summary))]),
        summary);
}
