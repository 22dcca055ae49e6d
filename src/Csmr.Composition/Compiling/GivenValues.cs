using System.Runtime.InteropServices;
using System.Text.Json;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>The values that a caller sends with its transaction: <c>in</c>. They are constants, and their texts are never read as expressions.</summary>
internal sealed class GivenValues
{
    // More does not fit into one atomic call. The bound also keeps a short text with many references from becoming a large one.
    private const int BytesMax = 4 << 20;
    private const int MembersMax = 64;

    private readonly ConstantExpression[] _values;
    private readonly HashSet<int> _taken = [];
    private long _bytes;

    /// <summary>Reads the values.</summary>
    /// <param name="given">An object in canonical JSON.</param>
    public GivenValues(JsonElement given)
    {
        _values = [.. given.EnumerateObject().Select(static member => Read(member.Value))];
        Parameters = [.. given.EnumerateObject().Select((member, index) => new ParameterDefinition(member.Name, _values[index].Type, "") { IsOptional = _values[index].Constant.IsNull })];
    }

    /// <summary>The name and type of each value.</summary>
    public IReadOnlyList<ParameterDefinition> Parameters { get; }

    /// <summary>Whether the references to the values need more bytes together than a call can have.</summary>
    public bool AreTooLarge => _bytes > BytesMax;

    /// <summary>The names of the values that nothing has referred to.</summary>
    public IEnumerable<string> Unused => Parameters.Where((_, index) => !_taken.Contains(index)).Select(static parameter => parameter.Name);

    /// <summary>Reports a null that would take the default of a method, or drop a guard or a filter. Returns false then.</summary>
    public static bool CheckNull(ParameterDefinition parameter, Located<Expression> argument, FindingList findings)
    {
        if (parameter.Null == NullMeaning.Missing || argument.Value is not ConstantExpression { Constant.IsNull: true })
        {
            return true;
        }

        var advice = "leave it out if you mean its default, or call the operation by itself";
        findings.Add(FindingCodes.MissingArgument, argument.Position, $"a transaction cannot pass null as '{parameter.Name}'", advice);
        return false;
    }

    /// <summary>Returns a value for one reference to it.</summary>
    /// <param name="index">Its position in <see cref="Parameters"/>.</param>
    /// <returns>The value; null if all references together are too large.</returns>
    public ConstantExpression Take(int index)
    {
        _taken.Add(index);
        _bytes += ArgumentBounds.GetSize(_values[index].Constant);
        return AreTooLarge ? ConstantExpression.Null : _values[index];
    }

    private static ConstantExpression Read(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => ConstantExpression.Null,
        JsonValueKind.True or JsonValueKind.False => new ConstantExpression(Value.Of(value.GetBoolean()), ValueType.Bool),
        JsonValueKind.String => new ConstantExpression(Value.Of(value.GetString()!), ValueType.String),
        JsonValueKind.Number when value.TryGetInt64(out var number) => new ConstantExpression(Value.Of(number), ValueType.Long),
        _ => new ConstantExpression(Value.OfJson(JsonMarshal.GetRawUtf8Value(value).ToArray()), GetType(value)),
    };

    private static ValueType GetType(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.True or JsonValueKind.False => ValueType.Bool,
        JsonValueKind.String => ValueType.String,
        JsonValueKind.Number when value.TryGetInt64(out _) => ValueType.Long,
        JsonValueKind.Array => ValueType.ListOf(GetElementType(value)),
        JsonValueKind.Object when value.GetPropertyCount() is > 0 and <= MembersMax => ValueType.Record(
            [.. value.EnumerateObject().Select(static member => new FieldDefinition(member.Name, GetType(member.Value), "", member.Value.ValueKind == JsonValueKind.Null))]),
        _ => ValueType.Json,
    };

    /// <summary>Returns the common type of all items; JSON if there is none.</summary>
    private static ValueType GetElementType(JsonElement list)
    {
        ValueType? common = null;
        foreach (var item in list.EnumerateArray())
        {
            var type = GetType(item);
            if (ReferenceEquals(type, ValueType.Json) || (common is not null && !(common.Accepts(type) && type.Accepts(common))))
            {
                return ValueType.Json;
            }

            common ??= type;
        }

        return common ?? ValueType.Json;
    }
}
