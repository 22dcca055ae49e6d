using System.Collections;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Machines;
using Csmr.States;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Shapes;

/// <summary>Makes the shapes of the types of one build, in one format. Each type gets one shape.</summary>
/// <param name="format">Has the contracts of the types.</param>
/// <param name="state">Null if it is the format of calls.</param>
/// <param name="written">The entity's assembly as it was compiled.</param>
internal sealed class ShapeMaker(JsonSerializerOptions format, ExactState? state, Assembly written)
{
    // A generic type may have a property of an ever longer type.
    private const int DepthMax = 24;
    private const int TypesMax = 2000;

    private readonly Dictionary<Type, TypeShape> _known = [];

    /// <summary>The shapes that it has made so far.</summary>
    public IEnumerable<TypeShape> Made => _known.Values;

    public static ShapeMaker OfState(EntityType entity) =>
        new(entity.Exact.Types.Of(entity.Class).Json.Options, entity.Exact, entity.Code.Written.Assembly);

    public static ShapeMaker OfCalls(EntityType entity) =>
        new(entity.Calls.Describe(typeof(int)).Options, state: null, entity.Code.Written.Assembly);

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
        Initial = Try(() => Write(NewFields.GetDefault(parameter), parameter.ParameterType)),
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

    // User code may refuse a value that it never stores.
    private static T? Try<T>(Func<T?> run)
        where T : class
    {
        try
        {
            using var culture = new InvariantCulture();
            using var apart = Meter.BeginInitializer();
            return run();
        }
        catch (Exception cause) when (!LocalFailures.IsOfProcess(cause))
        {
            return null;
        }
    }

    private static Int128[]? ListNumbers(Type type, OrderedDictionary<string, string>? choices) =>
        choices?.Keys.Select(name => Int128.Parse(Enum.Format(type, Enum.Parse(type, name), "D"), CultureInfo.InvariantCulture)).ToArray();

    private static OrderedDictionary<string, string>? ListParts(Type type, OrderedDictionary<string, string>? choices)
    {
        if (choices is null || !type.IsDefined(typeof(FlagsAttribute)))
        {
            return null;
        }

        var bits = choices.DistinctBy(static one => one.Value).ToDictionary(
            static one => one.Value, one => UInt128.Parse(Enum.Format(type, Enum.Parse(type, one.Key), "X"), NumberStyles.HexNumber, null));
        var singles = bits.Where(static one => UInt128.IsPow2(one.Value)).OrderBy(static one => one.Key, StringComparer.Ordinal).ToArray();
        return new(bits.Where(static one => !UInt128.IsPow2(one.Value)).Select(all => KeyValuePair.Create(
            all.Key, string.Join(", ", singles.Where(one => (one.Value & all.Value) != 0).Select(static one => one.Key)))));
    }

    private OrderedDictionary<string, string>? ListChoices(Type declared, JsonConverter? converter) =>
        DeclaredTypes.Plain(declared) is { IsEnum: true } type
            ? new(from name in Enum.GetNames(type)
                  let json = Try(() => JsonElement.Parse(Write(Enum.Parse(type, name), declared, converter)).ToString())
                  where json is not null
                  select KeyValuePair.Create(name, json))
            : null;

    // A converter usually writes the members of its type, so these count too.
    private TypeShape DescribeConverted(JsonPropertyInfo member, int depth)
    {
        var plain = DeclaredTypes.Plain(member.PropertyType);
        var choices = ListChoices(member.PropertyType, member.CustomConverter);
        return (plain.IsEnum ? null : Try(() => Of(member.PropertyType, depth))) ?? new TypeShape
        {
            Name = Name(member.PropertyType),
            Confirmed = Confirmations.Of(plain),
            Choices = choices,
            Numbers = ListNumbers(plain, choices),
            Parts = ListParts(plain, choices),
        };
    }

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
        var choices = ListChoices(type, converter: null);
        var shape = _known[type] = new TypeShape
        {
            Name = Name(type),
            Kind = contract.Kind,
            Traits = FindTraits(type),
            Confirmed = Confirmations.Of(type),
            Choices = choices,
            Numbers = ListNumbers(type, choices),
            Parts = ListParts(type, choices),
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
            // An object without members, read as a replica does.
            var empty = state is null ? null : Try(() => JsonSerializer.Deserialize("{}", state.Reading.GetTypeInfo(contract.Type)));
            var members = contract.Properties.Where(static one => one is { Get: not null, IsExtensionData: false });
            shape.Members = [.. members.Select(member => Describe(member, empty, depth))];
        }

        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes ?? [])
        {
            // The text "1" is another name than the number 1.
            var name = $"{derived.TypeDiscriminator}";
            var isQuoted = derived.TypeDiscriminator is string && int.TryParse(name, CultureInfo.InvariantCulture, out _);
            (shape.Derived ??= [])[isQuoted ? $"\"{name}\"" : name] = Of(derived.DerivedType, depth);
        }
    }

    private MemberShape Describe(JsonPropertyInfo member, object? empty, int depth)
    {
        var declaration = state is null
            ? member.AttributeProvider
            : Array.Find(state.Types.Of(member.DeclaringType).Members, one => one.Name == member.Name)?.Field;
        var code = state is not null && declaration is FieldInfo stored ? Try(() => InitialCode.Of(FindWritten(stored))) : null;
        var hasOneValue = empty is not null && code?.UsesMembers != true;
        var initial = hasOneValue ? Try(() => member.Get!(empty!)) : null;
        var nullability = declaration switch
        {
            FieldInfo field => new NullabilityInfoContext().Create(field),
            PropertyInfo property => new NullabilityInfoContext().Create(property),
            _ => null,
        };
        return new MemberShape
        {
            Name = member.Name,
            Type = member.CustomConverter is null ? Of(member.PropertyType, depth) : DescribeConverted(member, depth),
            Owner = member.DeclaringType.Name,
            Converter = member.CustomConverter?.GetType().Name,
            Nullability = nullability?.ReadState ?? default,
            ItemNullability = (nullability?.ElementType ?? nullability?.GenericTypeArguments.LastOrDefault())?.ReadState ?? default,
            IsRequired = member.IsRequired,
            IsComputed = !TypeFields.MayBeKept(member),
            Items = ListItems(declaration),
            Rules = state is null ? RuleShape.List(CallJson.FindAttributes<ValidationAttribute>(member)) : null,
            Initial = hasOneValue ? Try(() => WriteInitial(initial, member)) : null,
            InitialClass = initial is null or IEnumerable || initial.GetType() == DeclaredTypes.Plain(member.PropertyType)
                ? null
                : initial.GetType().Name,
            InitialCode = code?.Hash,
            Declared = member.PropertyType,
        };
    }

    // A member's converter is not among the options. It may hand its value on to them.
    private string Write(object? value, Type declared, JsonConverter? converter = null)
    {
        value ??= declared.IsValueType ? Activator.CreateInstance(declared) : null;
        var owner = JsonTypeInfo.CreateJsonTypeInfo<StrongBox<object>>(format);
        var member = owner.CreateJsonPropertyInfo(declared, nameof(value));
        member.CustomConverter = converter;
        member.Get = _ => value;
        member.ShouldSerialize = static (_, _) => true;
        owner.Properties.Add(member);
        return JsonSerializer.SerializeToElement(new StrongBox<object>(), owner).GetProperty(nameof(value)).GetRawText();
    }

    // Entities that hold a static object follow its values, so it counts by its name.
    private string WriteInitial(object? value, JsonPropertyInfo member) =>
        value is not (null or string or IEnumerable) && !ValueComparison.HasOwnEquals(value.GetType())
        && state!.Statics.Find(value) is { } shared
            ? JsonSerializer.Serialize(shared.Name.Split('.')[^1])
            : Write(value, member.PropertyType, member.CustomConverter);

    // The class that runs is a copy that counts its steps, in the way of this release.
    private FieldInfo FindWritten(FieldInfo field)
    {
        var owner = field.DeclaringType!.IsGenericType ? field.DeclaringType.GetGenericTypeDefinition() : field.DeclaringType;
        return (written.GetType(owner.FullName!) ?? owner).GetField(field.Name, StoredField.Own)!;
    }
}
