using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Machines;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Shapes;

/// <summary>Makes the shapes of the types of one build, in one format. Each type gets one shape.</summary>
/// <param name="format">Has the contracts of the types.</param>
/// <param name="state">Null if it is the format of calls.</param>
internal sealed class ShapeMaker(JsonSerializerOptions format, ExactState? state)
{
    // A generic type may have a property of an ever longer type.
    private const int DepthMax = 24;
    private const int TypesMax = 2000;

    private readonly Dictionary<Type, TypeShape> _known = [];

    public static ShapeMaker OfState(EntityType entity) => new(entity.Exact.Types.Of(entity.Class).Json.Options, entity.Exact);

    public static ShapeMaker OfCalls(EntityType entity) => new(entity.Calls.Describe(typeof(int)).Options, state: null);

    public static string?[]? ListItems(ICustomAttributeProvider? declaration) =>
        declaration?.GetCustomAttributes(typeof(TupleElementNamesAttribute), inherit: false) is [TupleElementNamesAttribute tuple]
            ? [.. tuple.TransformNames]
            : null;

    public TypeShape Of(Type type) => Of(type, depth: 0);

    public MemberShape Of(ParameterInfo parameter, string name) => new()
    {
        Name = name,
        Type = Of(parameter.ParameterType),
        IsRequired = !parameter.HasDefaultValue && new NullabilityInfoContext().Create(parameter).WriteState != NullabilityState.Nullable,
        Items = ListItems(parameter),
        Rules = RuleShape.List(parameter.GetCustomAttributes<ValidationAttribute>()),
        Declared = parameter.ParameterType,
    };

    private static string Name(Type type) =>
        Nullable.GetUnderlyingType(type) is { } plain ? $"{Name(plain)}?"
        : type.IsGenericType ? $"{ValueLoss.Name(type)}<{string.Join(", ", type.GenericTypeArguments.Select(Name))}>"
        : type.Name;

    private static TypeTraits FindTraits(Type type) =>
        Flag(type.IsValueType, TypeTraits.Struct) | Flag(type.IsAbstract, TypeTraits.Abstract)
        | Flag(ValueLoss.Name(type).EndsWith("Set", StringComparison.Ordinal), TypeTraits.Set)
        | Flag(type.Name.Contains("Sorted", StringComparison.Ordinal), TypeTraits.Sorted)
        | Flag(type.IsDefined(typeof(FlagsAttribute)), TypeTraits.Flags) | Flag(type.Name[0] == '<', TypeTraits.Anonymous)
        | Flag(ValueComparison.IsOfDotNet(type), TypeTraits.OfDotNet);

    private static TypeTraits Flag(bool holds, TypeTraits trait) => holds ? trait : TypeTraits.None;

    private static OrderedDictionary<string, string>? ListChoices(JsonTypeInfo contract) =>
        DeclaredTypes.Plain(contract.Type) is { IsEnum: true } type
            ? new(Enum.GetNames(type).Select(name =>
                KeyValuePair.Create(name, JsonSerializer.SerializeToElement(Enum.Parse(type, name), contract).ToString())))
            : null;

    private static TypeShape DescribeConverted(JsonPropertyInfo member) => new()
    {
        Name = Name(member.PropertyType),
        Confirmed = Confirmations.Of(DeclaredTypes.Plain(member.PropertyType)),
        Choices = DeclaredTypes.Plain(member.PropertyType).IsEnum
            ? ListChoices(
                new JsonSerializerOptions { Converters = { member.CustomConverter! }, TypeInfoResolver = new DefaultJsonTypeInfoResolver() }
                    .GetTypeInfo(member.PropertyType))
            : null,
    };

    private TypeShape Of(Type type, int depth)
    {
        if (_known.TryGetValue(type, out var known))
        {
            return known;
        }

        if (Nullable.GetUnderlyingType(type) is { } plain)
        {
            return new TypeShape { Name = Name(type), Inner = Of(plain, depth) };
        }

        if (type.IsGenericType && (depth > DepthMax || _known.Count > TypesMax))
        {
            return new TypeShape { Name = ValueLoss.Name(type) };
        }

        var contract = format.GetTypeInfo(type);
        var shape = _known[type] = new TypeShape
        {
            Name = Name(type),
            Kind = contract.Kind,
            Traits = FindTraits(type),
            Confirmed = Confirmations.Of(type),
            Choices = ListChoices(contract),
            Mark = contract.PolymorphismOptions?.TypeDiscriminatorPropertyName,
        };
        AddParts(shape, contract, depth + 1);
        return shape;
    }

    private void AddParts(TypeShape shape, JsonTypeInfo contract, int depth)
    {
        var key = TypedIds.IsDictionaryWithIds(contract.Type) ? TypedIds.FindField(contract.KeyType!)!.FieldType : contract.KeyType;
        shape.Key = key is null ? null : Of(key, depth);
        shape.Item = contract.ElementType is { } item ? Of(item, depth) : null;
        shape.Id = contract.Kind == JsonTypeInfoKind.None && TypedIds.FindField(contract.Type) is { } id ? Of(id.FieldType, depth) : null;
        if (contract is { Kind: JsonTypeInfoKind.Object, Type.IsAbstract: false })
        {
            var initial = FindInitial(contract);
            var members = contract.Properties.Where(static one => one is { Get: not null, IsExtensionData: false });
            shape.Members = [.. members.Select(member => Describe(member, initial, depth))];
        }

        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes ?? [])
        {
            (shape.Derived ??= [])[$"{derived.TypeDiscriminator}"] = Of(derived.DerivedType, depth);
        }
    }

    private MemberShape Describe(JsonPropertyInfo member, JsonElement? initial, int depth)
    {
        var declaration = state is null
            ? member.AttributeProvider
            : Array.Find(state.Types.Of(member.DeclaringType).Members, one => one.Name == member.Name)?.Field;
        return new MemberShape
        {
            Name = member.Name,
            Type = member.CustomConverter is null ? Of(member.PropertyType, depth) : DescribeConverted(member),
            Owner = member.DeclaringType.Name,
            Converter = member.CustomConverter?.GetType().Name,
            Nullability = declaration switch
            {
                FieldInfo field => new NullabilityInfoContext().Create(field).ReadState,
                PropertyInfo property => new NullabilityInfoContext().Create(property).ReadState,
                _ => NullabilityState.Unknown,
            },
            IsRequired = member.IsRequired,
            IsComputed = !TypeFields.MayBeKept(member),
            Items = ListItems(declaration),
            Rules = state is null ? RuleShape.List(CallJson.FindAttributes<ValidationAttribute>(member)) : null,
            Initial = initial?.TryGetProperty(member.Name, out var value) == true ? value.GetRawText() : null,
            Declared = member.PropertyType,
        };
    }

    /// <summary>Reads an object without members, as a replica does, and writes it. Null if its class refuses that.</summary>
    private JsonElement? FindInitial(JsonTypeInfo contract)
    {
        try
        {
            using var culture = new InvariantCulture();
            using var apart = Meter.BeginInitializer();
            return state is null
                ? null
                : JsonElement.Parse(state.WriteJson(JsonSerializer.Deserialize("{}", state.Reading.GetTypeInfo(contract.Type))!));
        }
        catch (Exception cause) when (!LocalFailures.IsOfProcess(cause))
        {
            return null;
        }
    }
}
