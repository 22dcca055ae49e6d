using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Compiling;

/// <summary>
/// Reads the steps of a transaction as those of a manifest. The file name of a finding's position is the place in the JSON text, such as <c>steps[1].with.key</c>, and
/// its line counts the values before it.
/// </summary>
/// <param name="operations">The exposed operations.</param>
/// <param name="findings">Receives the errors.</param>
internal sealed partial class TransactionReader(OperationIndex operations, FindingList findings)
{
    // Data belong under 'in', where each value is one constant.
    private const int ValuesMax = 10_000;

    // A reference repeats a result, which may be large. Replicas compute these texts.
    private const int ResultsMax = 32;
    private const int ReturnedResultsMax = 256;

    private static readonly MapKeys Keys = new("transactionStep", ["id", "call", "with", "when", "require", "onRefusal", "refuseAs"]);

    private int _values;
    private int _results;

    /// <summary>Reads the steps.</summary>
    /// <param name="steps">A list in canonical JSON.</param>
    /// <returns>The steps that can be read.</returns>
    public IReadOnlyList<StepNode> ReadSteps(JsonElement steps)
    {
        var read = new List<StepNode>();
        foreach (var step in steps.EnumerateArray())
        {
            var place = $"steps[{read.Count}]";
            _results = 0;
            var node = Convert(step, place);
            if (CheckSize(place, ResultsMax) && node is YamlMap map && Read(Open(map)) is { } whole)
            {
                read.Add(whole);
            }
            else
            {
                if (node is not YamlMap)
                {
                    findings.Add(FindingCodes.WrongKind, node.Position, $"a step must be an object with {string.Join(", ", Keys.Keys)}, but this is {node.Kind}");
                }

                return read;
            }
        }

        if (read.Count == 0)
        {
            findings.Add(FindingCodes.NothingGiven, PositionOf("steps"), "'steps' is empty", "give at least one step");
        }

        return read;
    }

    /// <summary>Reads the answer.</summary>
    /// <param name="answer">A value in canonical JSON.</param>
    /// <returns>The value; null if it is too large.</returns>
    public YamlNode? ReadReturn(JsonElement answer)
    {
        _results = 0;
        var node = Convert(answer, "return");
        return CheckSize("return", ReturnedResultsMax) ? node : null;
    }

    /// <summary>Opens a step without its members that are null. Many clients send null for each member that is not given.</summary>
    private MapReader Open(YamlMap step)
    {
        var given = step.Entries.Where(member => member.Value is not YamlScalar { IsNull: true } || !Keys.Keys.Contains(member.Key));
        return new MapReader(step with { Entries = [.. given] }, Keys, findings);
    }

    private bool CheckSize(string place, int resultsMax)
    {
        if (_values > ValuesMax)
        {
            findings.Add(FindingCodes.TooComplex, PositionOf(place), $"the steps have more than {ValuesMax} values", "give data under 'in'");
        }
        else if (_results > resultsMax)
        {
            findings.Add(FindingCodes.TooComplex, PositionOf(place), $"'{place}' refers to results of steps more than {resultsMax} times");
        }

        return _values <= ValuesMax && _results <= resultsMax;
    }

    private StepNode? Read(MapReader step)
    {
        var call = step.Text("call", isRequired: true);
        var id = step.Name("id");
        if (id?.Value is "in" or "item")
        {
            step.Wrong(FindingCodes.BadName, id.Position, $"a step cannot have the id '{id.Value}'", "'$in' means the values under 'in'");
        }

        var callee = call is null ? null : FindCallee(step, call);
        var node = callee is null || step.IsBroken ? null : new StepNode
        {
            Id = id ?? call! with { Value = callee.Name },
            Service = call! with { Value = callee.Service },
            Operation = call with { Value = callee.Name },
            With = step.Map("with"),
            When = step.Node("when"),
            Require = step.Node("require"),
            OnRefusal = step.Choice("onRefusal", OperationReader.RefusalRules),
            RefuseAs = OperationReader.ReadRefuseAs(step),
        };
        return step.IsBroken ? null : node;
    }

    private OperationPlan? FindCallee(MapReader step, Located<string> call)
    {
        if (operations.Find(call.Value) is { } callee)
        {
            return callee;
        }

        if (UnknownOperations.FindServices(operations.Plan, call.Value) is [var first, _, ..] services)
        {
            step.Wrong(
                FindingCodes.NameClash,
                call.Position,
                $"several services have an operation '{call.Value}': {string.Join(", ", services)}",
                $"name the service: '{first}.{call.Value}'");
        }
        else
        {
            var names = operations.Plan.Operations.Where(static one => one.RemovedReason is null).Select(static one => one.UniqueName);
            step.Wrong(
                FindingCodes.UnknownOperation,
                call.Position,
                $"the composition has no operation '{Suggestion.Shown(call.Value)}'",
                Suggestion.Among(call.Value, "it has", names));
        }

        return null;
    }

    private YamlNode Convert(JsonElement value, string place)
    {
        var position = PositionOf(place);
        switch (value.ValueKind)
        {
            case var _ when ++_values > ValuesMax:
                return new YamlScalar(position, "", IsPlain: true);
            case JsonValueKind.Object:
                return new YamlMap(position, [.. value.EnumerateObject().TakeWhile(_ => _values <= ValuesMax).Select(member => Convert(member, $"{place}.{Suggestion.Shown(member.Name)}"))]);
            case JsonValueKind.Array:
                return new YamlList(position, [.. value.EnumerateArray().TakeWhile(_ => _values <= ValuesMax).Select((item, index) => Convert(item, $"{place}[{index}]"))]);
            case JsonValueKind.String:
                var text = value.GetString()!;
                _results += ResultReference().Count(text);
                return new YamlScalar(position, text, IsPlain: false);
            default:
                return new YamlScalar(position, value.GetRawText(), IsPlain: true);
        }
    }

    private YamlEntry Convert(JsonProperty member, string place) => new(member.Name, PositionOf(place), Convert(member.Value, place));

    private Position PositionOf(string place) => new(place, _values + 1, 1);

    [GeneratedRegex(@"(^|\{)\$(?!\$|in[.}]|in$)", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 30_000)]
    private static partial Regex ResultReference();
}
