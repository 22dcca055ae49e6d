using Csmr.Machines;
using Csmr.Workflows.Rules;
using Csmr.Workflows.State;
using static Csmr.Workflows.Operations.WorkflowOperation;

namespace Csmr.Workflows.Operations;

/// <summary>The operations that only the routes for operators call.</summary>
internal static class OperatorOperations
{
    public const string ListWork = "list-work";
    public const string GetSettings = "get-settings";
    public const string Configure = "configure";

    public static IEnumerable<WorkflowOperation> All =>
        Operations.Select(static one => one with { Definition = one.Definition with { IsInternal = true, Since = Replay.EndsWorkflows } });

    private static WorkflowOperation[] Operations =>
    [
        new(
            Read(ListWork, "Lists the turn and the tasks of an instance.", [Key], new FieldDefinition("work", Objects, "The work.")),
            static (instance, _) => Outcome.Done(instance.ListOpenWork())),
        new(
            Read(GetSettings, "Answers the settings that count for a key.", [Key], new FieldDefinition("settings", ValueType.Json, "")),
            static (instance, _) => Outcome.Done(DescribeSettings(instance))),
        new(
            Update(Configure, "Chooses settings in place of those of the manifest.") with
            {
                Parameters = [ToParameter(WorkflowSettings.Keep), ToParameter(WorkflowSettings.History)],
                KeyParameters = [],
                Fields = [new FieldDefinition("parts", ValueType.Long, "The number of groups.")],
                Spread = new SpreadRule(SpreadKind.Everywhere),
                Example = null,
            },
            Choose),
    ];

    private static ParameterDefinition ToParameter(SettingDefinition setting) =>
        Optional(setting.Name, setting.Type, setting.Summary) with { Minimum = setting.Minimum, Maximum = setting.Maximum };

    private static Value DescribeSettings(Instance instance) => new JsonBuilder().BeginObject()
        .Member(WorkflowSettings.Keep.Name).Number(instance.Settings.GetKeepMs(instance.State.Chosen) / 1000)
        .Member(WorkflowSettings.History.Name).Number(instance.Settings.GetHistoryBytesMax(instance.State.Chosen))
        .EndObject().ToValue();

    private static Outcome Choose(Instance none, Invocation call)
    {
        var before = none.State.Chosen;
        none.State.Chosen = new ChosenSettings(
            none.NextNumber(), Find(WorkflowSettings.Keep) ?? before.KeepSeconds, Find(WorkflowSettings.History) ?? before.HistoryBytesMax);
        return Outcome.Done(Value.Of(1));

        long? Find(SettingDefinition setting) =>
            call.FindNumber(setting.Name) is { } given ? Math.Clamp(given, setting.Minimum!.Value, setting.Maximum!.Value) : null;
    }
}
