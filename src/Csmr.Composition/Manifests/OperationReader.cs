using System.Text;
using System.Text.Json;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Manifests;

/// <summary>Reads the operations of an extension.</summary>
internal sealed class OperationReader(FindingList findings)
{
    private static readonly Dictionary<string, ValueType> Types = new(StringComparer.OrdinalIgnoreCase)
    {
        ["string"] = ValueType.String,
        ["long"] = ValueType.Long,
        ["bool"] = ValueType.Bool,
        ["json"] = ValueType.Json,
    };

    private const string ListType = "list";
    private const int ItemsMax = 64;

    /// <summary>The words for what a refusal means to the other steps.</summary>
    public static IReadOnlyDictionary<string, UndoRule> UndoRules { get; } =
        new Dictionary<string, UndoRule>(StringComparer.OrdinalIgnoreCase) { ["undo"] = UndoRule.Undo, ["keep"] = UndoRule.Keep };

    /// <summary>The meanings of a step's refusal, by their words.</summary>
    public static IReadOnlyDictionary<string, RefusalRule> RefusalRules { get; } = new Dictionary<string, RefusalRule>(StringComparer.OrdinalIgnoreCase)
    {
        ["stop"] = RefusalRule.Stop,
        ["continue"] = RefusalRule.Continue,
    };

    /// <summary>The types of arguments that a manifest can declare.</summary>
    public static IReadOnlyCollection<string> TypeNames => Types.Keys;

    /// <summary>Reads an operation.</summary>
    /// <param name="extension">The extension that contains it.</param>
    /// <param name="entry">Its name and definition.</param>
    /// <returns>The operation; null if it cannot be read.</returns>
    public OperationNode? Read(MapReader extension, YamlEntry entry)
    {
        var name = extension.CheckName(new Located<string>(entry.Key, entry.KeyPosition));
        var operation = extension.Open(entry.Value is YamlMap map ? ManifestReader.RemoveEmpty(map, ManifestKeys.Operation.Keys) : entry.Value, ManifestKeys.Operation);
        if (name is null || operation is null)
        {
            return null;
        }

        return operation.Has("remove") ? Removed(name, operation) : Composite(name, operation);
    }

    /// <summary>Reads the code that a step gives its refusal; null if it gives none, or if there is an error, which is reported.</summary>
    public static string? ReadRefuseAs(MapReader step)
    {
        if (step.Text("refuseAs") is not { } code)
        {
            return null;
        }

        if (Names.IsName(code.Value.Replace('.', '-')) && !code.Value.StartsWith("step.", StringComparison.Ordinal))
        {
            return code.Value;
        }

        step.Wrong(
            FindingCodes.BadName,
            code.Position,
            $"'{Suggestion.Shown(code.Value)}' is not a valid code of a refusal",
            "write a code such as 'out-of-stock': at most 64 lower-case letters, digits, hyphens and dots, with a letter first. "
            + "Codes that begin with 'step.' are reserved");
        return null;
    }

    private static OperationNode Removed(Located<string> name, MapReader operation)
    {
        foreach (var key in ManifestKeys.Operation.Keys.Where(key => key != "remove" && operation.Has(key)))
        {
            operation.Wrong(FindingCodes.NotOneStrategy, operation.GetPosition(key), $"'{key}' and 'remove' exclude each other", "keep one of them");
        }

        var reason = ManifestReader.Reason(operation, operation.Node("remove")!);
        return new OperationNode { Name = name, Removed = reason ?? new Located<string>("removed", name.Position) };
    }

    private OperationNode Composite(Located<string> name, MapReader operation)
    {
        var arguments = operation.Map("in")?.Entries.Select(entry => Argument(operation, entry)).OfType<ArgumentNode>().ToList();
        var readers = operation.OpenEach("steps", ManifestKeys.Step);
        if (!operation.Has("steps"))
        {
            operation.Wrong(FindingCodes.MissingKey, operation.Position, "the key 'steps' is missing here", "list the operation's calls, or remove the operation with a reason");
        }

        var steps = (readers ?? []).Select(Step).OfType<StepNode>().ToList();
        var node = new OperationNode
        {
            Name = name,
            Arguments = arguments,
            Steps = steps,
            Return = operation.Node("return"),
            Summary = operation.Text("summary")?.Value,
            Consistency = operation.Choice("consistency", ManifestReader.Consistencies),
            OnRefusal = operation.Choice("onRefusal", UndoRules),
        };
        return node with { IsBroken = operation.IsBroken || (readers ?? []).Any(static step => step.IsBroken) };
    }

    private static StepNode? Step(MapReader step)
    {
        var call = step.Text("call", isRequired: true);
        var id = step.Name("id");
        if (id?.Value is "in" or "item")
        {
            step.Wrong(FindingCodes.BadName, id.Position, $"a step cannot have the id '{id.Value}'", "'$in' means the client's arguments, and '$item' an item of 'forEach'");
            return null;
        }

        var dot = call?.Value.IndexOf('.', StringComparison.Ordinal) ?? -1;
        if (call is null || dot <= 0 || dot == call.Value.Length - 1 || call.Value.LastIndexOf('.') != dot)
        {
            if (call is not null)
            {
                step.Wrong(FindingCodes.BadName, call.Position, $"'{Suggestion.Shown(call.Value)}' is not the operation of a service", "write 'service.operation'");
            }

            return null;
        }

        var operation = new Located<string>(call.Value[(dot + 1)..], call.Position);
        return new StepNode
        {
            Id = id ?? operation,
            Service = new Located<string>(call.Value[..dot], call.Position),
            Operation = operation,
            ForEach = step.Text("forEach"),
            With = step.Map("with"),
            When = step.Node("when"),
            Require = step.Node("require"),
            OnRefusal = step.Choice("onRefusal", RefusalRules),
            RefuseAs = ReadRefuseAs(step),
        };
    }

    private ArgumentNode? Argument(MapReader operation, YamlEntry entry)
    {
        if (!Names.IsArgumentName(entry.Key))
        {
            operation.Wrong(
                FindingCodes.BadName,
                entry.KeyPosition,
                $"'{Suggestion.Shown(entry.Key)}' is not a valid name of an argument",
                "use letters and digits, with a lower-case letter first");
            return null;
        }

        if (entry.Value is YamlMap map)
        {
            return Full(operation, entry, new MapReader(map, ManifestKeys.Argument, findings));
        }

        var parameter = operation.ReadText(entry.Value) is { } text ? ReadParameter(operation, entry.Key, text) : null;
        return parameter is null ? null : new ArgumentNode(entry.KeyPosition, parameter);
    }

    private ArgumentNode? Full(MapReader operation, YamlEntry entry, MapReader argument)
    {
        var text = argument.Text("type", isRequired: true);
        IReadOnlyList<ParameterDefinition> items = [];
        var type = text is null ? null : text.Value.Equals(ListType, StringComparison.OrdinalIgnoreCase) ? List(argument, out items) : ReadType(operation, text, ListType);
        if (type is null)
        {
            return null;
        }

        if (items.Count == 0 && (argument.Has("of") || argument.Has("itemsMax")))
        {
            argument.Wrong(FindingCodes.WrongType, argument.Position, $"argument '{entry.Key}' is a {type}, which has no items", "only lists have items");
        }

        var isDecimal = DecimalArgument.IsNamed(text!.Value);
        var parameter = new ParameterDefinition(entry.Key, type, argument.Text("summary")?.Value ?? "")
        {
            IsOptional = argument.Bool("optional") ?? false,
            Minimum = isDecimal ? null : argument.Long("minimum", long.MinValue, long.MaxValue)?.Value,
            Maximum = isDecimal ? null : argument.Long("maximum", long.MinValue, long.MaxValue)?.Value,
            BytesMin = argument.Integer("bytesMin", 0, YamlText.BytesMax)?.Value,
            BytesMax = argument.Integer("bytesMax", 0, YamlText.BytesMax)?.Value,
            ItemsMax = argument.Integer("itemsMax", 1, ItemsMax)?.Value,
            Items = items,
            Example = Example(argument),
        };
        parameter = isDecimal ? DecimalArgument.Declare(parameter, argument) : DecimalArgument.CheckItems(parameter);
        CheckBounds(argument, parameter, isDecimal);
        return new ArgumentNode(entry.KeyPosition, parameter);
    }

    /// <summary>Reads a list of simple values or of records. A record is a map of members.</summary>
    private ValueType? List(MapReader list, out IReadOnlyList<ParameterDefinition> items)
    {
        items = [];
        if (!list.Has("itemsMax"))
        {
            list.Wrong(FindingCodes.MissingKey, list.Position, "the key 'itemsMax' is missing here", $"write the maximum number of items, from 1 to {ItemsMax}");
        }

        if (list.Node("of") is not YamlMap map)
        {
            var item = list.Text("of", isRequired: true) is { } text ? ReadParameter(list, "item", text) : null;
            items = item is null ? [] : [item];
            return item is null ? null : ValueType.ListOf(item.Type);
        }

        var members = map.Entries.Select(entry => Argument(list, entry)?.Parameter).ToArray();
        if (members.Length == 0 || members.Contains(null) || members.Any(static member => member!.Type.Element is not null))
        {
            list.Wrong(FindingCodes.WrongKind, map.Position, "the items of a list must have a simple type, or be records with members of such types", "write 'of: string' or 'of: {key: string, value: json}'");
            return null;
        }

        items = members!;
        var fields = items.Select(static one =>
            new FieldDefinition(one.Name, one.Type, one.Summary, one.IsOptional) { Schema = one.Schema });
        return ValueType.ListOf(ValueType.Record([.. fields]));
    }

    private static void CheckBounds(MapReader argument, ParameterDefinition parameter, bool isDecimal)
    {
        if ((argument.Has("minimum") || argument.Has("maximum")) && !ReferenceEquals(parameter.Type, ValueType.Long) && !isDecimal)
        {
            argument.Wrong(FindingCodes.WrongType, argument.Position, $"argument '{parameter.Name}' is a {parameter.Type}, which has no minimum or maximum", "only the type long has them");
        }

        if ((argument.Has("bytesMin") || argument.Has("bytesMax")) && parameter.Type.Carrier is not (ValueKind.String or ValueKind.Json))
        {
            argument.Wrong(FindingCodes.WrongType, argument.Position, $"argument '{parameter.Name}' is a {parameter.Type}, which has no limits of bytes", "only the types string and json have them");
        }
    }

    private static string? Example(MapReader argument)
    {
        var text = argument.Text("example");
        if (text is null)
        {
            return null;
        }

        try
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text.Value));
            reader.Read();
            reader.Skip();
            reader.Read();
            return text.Value;
        }
        catch (JsonException)
        {
            argument.Wrong(FindingCodes.WrongKind, text.Position, "an example must be JSON text", "write texts with both kinds of quotes: '\"apple\"'");
            return null;
        }
    }

    private static ParameterDefinition? ReadParameter(MapReader reader, string name, Located<string> text)
    {
        var parameter = ReadType(reader, text) is { } type ? new ParameterDefinition(name, type, "") : null;
        return parameter is not null && DecimalArgument.IsNamed(text.Value)
            ? DecimalArgument.Declare(parameter, bounds: null)
            : parameter;
    }

    private static ValueType? ReadType(MapReader reader, Located<string> text, params string[] further)
    {
        if (Types.TryGetValue(text.Value, out var type) || DecimalArgument.IsNamed(text.Value))
        {
            return type ?? ValueType.Json;
        }

        reader.Wrong(
            FindingCodes.WrongChoice,
            text.Position,
            $"there is no type '{Suggestion.Shown(text.Value)}'",
            Suggestion.Among(text.Value, "the types are", [.. Types.Keys, DecimalArgument.TypeName, .. further]));
        return null;
    }
}
