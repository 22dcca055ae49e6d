using Csmr.Machines;
using Csmr.Workflows.Events;
using Csmr.Workflows.Rules;

namespace Csmr.Workflows.Operations;

/// <summary>An operation of the machine with its code. An operation without a key gets an instance that does not exist.</summary>
internal sealed record WorkflowOperation(OperationDefinition Definition, Func<Instance, Invocation, Outcome> Apply)
{
    public static ParameterDefinition Key { get; } =
        ParameterDefinition.Key("key", "The id of the instance.") with { Example = "\"order-17\"" };

    public static ParameterDefinition Limit { get; } =
        Optional("limit", ValueType.Long, "The most items; 100 by default.") with { Minimum = 1, Maximum = 1000 };

    public static ParameterDefinition Parent { get; } =
        Optional("parent", ValueType.String, "Leaves the instance alone unless it is a child of this one.").AsGuard();

    public static ValueType Objects { get; } = ValueType.ListOf(ValueType.Json);

    public static FieldDefinition Next { get; } = new("next", ValueType.String, "The first id of the next page; null on the last.", true);

    public static ParameterDefinition Optional(string name, ValueType type, string summary) =>
        new(name, type, summary) { IsOptional = true };

    public static ParameterDefinition OfLevel10(string name, ValueType type, string summary) =>
        Optional(name, type, summary) with { Since = Replay.EndsWorkflows };

    public static OperationDefinition Update(string name, string summary, params ParameterDefinition[] parameters) => new()
    {
        Name = name,
        Summary = summary,
        Access = OperationAccess.Update,
        Since = Replay.RunsWorkflows,
        Parameters = [Key, .. parameters],
        KeyParameters = [Key.Name],
        Fields = [new FieldDefinition("changed", ValueType.Bool, "Whether the call has changed the instance.")],
        Example = """{"changed":true}""",
    };

    public static OperationDefinition Read(
        string name, string summary, ParameterDefinition[] parameters, params FieldDefinition[] fields) => new()
    {
        Name = name,
        Summary = summary,
        Access = OperationAccess.Read,
        Since = Replay.RunsWorkflows,
        Parameters = parameters,
        KeyParameters = parameters.Contains(Key) ? [Key.Name] : [],
        Fields = fields,
    };
}

/// <summary>Reads the arguments of a call. Optional ones may be null.</summary>
internal static class Arguments
{
    public static string? FindText(this Invocation call, string name) => call[name] is { IsNull: false } given ? given.AsString() : null;

    public static long? FindNumber(this Invocation call, string name) => call[name] is { IsNull: false } given ? given.AsLong() : null;

    public static bool IsSet(this Invocation call, string name) => call[name] == Value.Of(true);

    public static IEnumerable<System.Text.Json.JsonElement> ListItems(this Invocation call, string name) =>
        call[name] is { IsNull: false } given ? JsonMembers.Parse(given.AsJson()).ListItems() : [];

    /// <summary>Returns null if one of the names is wrong.</summary>
    public static List<WorkflowStatus>? FindStatuses(this Invocation call, string name)
    {
        var found = call.ListItems(name).Select(static item => WorkflowStatuses.Find(item.ToText())).ToList();
        return found.Contains(null) ? null : found.ConvertAll(static status => status!.Value);
    }
}
