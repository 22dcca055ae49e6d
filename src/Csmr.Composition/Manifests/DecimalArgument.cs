using System.Text;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Manifests;

/// <summary>The type <c>decimal</c> of a manifest. As in an entity, it is JSON with a schema and a check.</summary>
internal sealed class DecimalArgument
{
    public const string TypeName = "decimal";

    private readonly Value _least;
    private readonly Value _most;
    private readonly ParameterDefinition? _list;

    private DecimalArgument(Value least, Value most, ParameterDefinition? list)
    {
        _least = least;
        _most = most;
        _list = list;
    }

    public static bool IsNamed(string type) => type.Equals(TypeName, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a manifest has declared a parameter, or its items, as decimal.</summary>
    public static bool IsDeclared(ParameterDefinition parameter) => parameter.CheckValue?.Target is DecimalArgument;

    /// <summary>Lists the bounds of a parameter that a manifest has declared as decimal.</summary>
    public static IEnumerable<(Demand Demand, Value Value)> ListBounds(ParameterDefinition parameter) =>
        parameter.CheckValue?.Target is DecimalArgument declared
            ? new (Demand Demand, Value Value)[] { (Demand.AtLeast, declared._least), (Demand.AtMost, declared._most) }
                .Where(static bound => !bound.Value.IsNull)
            : [];

    /// <summary>Returns the check of a value for two parameters. Replicas repeat that of an entity, so it may be left out.</summary>
    public static Func<Value, string?>? Narrow(ParameterDefinition own, ParameterDefinition other) =>
        (own.CheckValue?.Target, other.CheckValue?.Target) switch
        {
            (DecimalArgument { _list: null } one, DecimalArgument { _list: null } two) => new DecimalArgument(
                one._least.IsNull || Compare(one._least, two._least) < 0 ? two._least : one._least,
                one._most.IsNull || Compare(one._most, two._most) > 0 ? two._most : one._most,
                list: null).FindFlaw,
            (not DecimalArgument, DecimalArgument) => other.CheckValue,
            _ => own.CheckValue ?? other.CheckValue,
        };

    /// <summary>Makes a parameter a decimal.</summary>
    /// <param name="parameter">The parameter.</param>
    /// <param name="bounds">Its map with <c>minimum</c> and <c>maximum</c>; null if it has none.</param>
    public static ParameterDefinition Declare(ParameterDefinition parameter, MapReader? bounds)
    {
        var declared = new DecimalArgument(ReadBound(bounds, "minimum"), ReadBound(bounds, "maximum"), list: null);
        if (Compare(declared._least, declared._most) > 0)
        {
            bounds!.Wrong(
                FindingCodes.WrongType, bounds.Position, $"argument '{parameter.Name}' has a minimum above its maximum", "exchange them");
        }

        var schema = $"{ExactNumber.Schema[..^1]}{WriteBound("minimum", declared._least)}{WriteBound("maximum", declared._most)}}}";
        return parameter with { Schema = schema, CheckValue = declared.FindFlaw, Example = parameter.Example ?? declared.FindExample() };
    }

    /// <summary>Lets a list check its items, if decimals are among them.</summary>
    public static ParameterDefinition CheckItems(ParameterDefinition list) => !HasDecimalItems(list) ? list : list with
    {
        Schema = list.Type.Element!.Fields.Count == 0 ? $$"""{"type":"array","items":{{list.Items[0].Schema}}}""" : null,
        CheckValue = new DecimalArgument(Value.Null, Value.Null, list).FindFlawOfItems,
    };

    private static bool HasDecimalItems(ParameterDefinition list) => list.Type.Element is not null && list.Items.Any(IsDeclared);

    private static int? Compare(Value one, Value other) =>
        ExactNumber.Of(one) is { } left && ExactNumber.Of(other) is { } right ? left.CompareTo(right) : null;

    private static string WriteBound(string key, Value bound) => bound.IsNull ? "" : $",\"{key}\":{bound}";

    private static Value ReadBound(MapReader? bounds, string key)
    {
        if (bounds?.Node(key) is not { } node)
        {
            return Value.Null;
        }

        var text = node is YamlScalar { IsNumber: true } scalar ? scalar.Text : "";
        if (ExactNumber.Of(Value.OfJson(Encoding.UTF8.GetBytes(text)))?.ToDecimal() is { } bound)
        {
            return bound.ToValue();
        }

        bounds.Wrong(FindingCodes.WrongKind, node.Position, $"'{key}' must be a number with at most 28 digits", "write it as 0.01 or 1000");
        return Value.Null;
    }

    private string FindExample() => (!_least.IsNull ? _least : !_most.IsNull ? _most : Value.OfJson("9.99"u8.ToArray())).ToString();

    private string? FindFlaw(Value value) =>
        ExactNumber.Of(value) is not { } number ? "must be a decimal. Write it as a JSON number, such as 9.99"
        : number.ToDecimal() is null ? "has more than the 28 digits of a decimal"
        : Compare(value, _least) < 0 ? $"must be at least {_least}"
        : Compare(value, _most) > 0 ? $"must be at most {_most}"
        : null;

    private string? FindFlawOfItems(Value list)
    {
        var element = _list!.Type.Element!;
        foreach (var (position, item) in JsonItems.All(list, element).Index())
        {
            foreach (var member in _list.Items.Where(IsDeclared))
            {
                var value = element.Fields.Count > 0 ? JsonMember.Read(item.AsJson(), member.Name, member.Type) : item;
                if (!(value.IsNull && member.IsOptional) && member.CheckValue!(value) is { } flaw)
                {
                    return $"is wrong in item {position}: {(element.Fields.Count > 0 ? $"'{member.Name}'" : "it")} {flaw}";
                }
            }
        }

        return null;
    }
}
