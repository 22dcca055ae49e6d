using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Shapes;

/// <summary>
/// All that decides what the JSON of a type means, without the type itself. So a checkpoint or an export can carry it, and a later build
/// can compare its own types with it. Shapes refer to each other, also in circles. The names of the properties are a stored format.
/// </summary>
internal sealed class TypeShape
{
    /// <summary>The name for people, such as <c>List&lt;Line&gt;</c>.</summary>
    public string Name { get; init; } = "";

    /// <summary>The type in a <see cref="Nullable{T}"/>. The other properties are empty then.</summary>
    public TypeShape? Inner { get; init; }

    public JsonTypeInfoKind Kind { get; init; }

    public TypeTraits Traits { get; init; }

    public Confirmations Confirmed { get; init; } = new("");

    /// <summary>The type of the value in a typed id.</summary>
    public TypeShape? Id { get; set; }

    public TypeShape? Item { get; set; }

    /// <summary>The type that the keys of a dictionary are written as.</summary>
    public TypeShape? Key { get; set; }

    public MemberShape[] Members { get; set; } = [];

    /// <summary>The JSON of each member of an enum, by its name.</summary>
    public OrderedDictionary<string, string>? Choices { get; init; }

    /// <summary>The number of each of the <see cref="Choices"/>, in their order.</summary>
    public Int128[]? Numbers { get; init; }

    /// <summary>For flags: the single flags that each member has, all by their JSON.</summary>
    public OrderedDictionary<string, string>? Parts { get; init; }

    /// <summary>The member that names a derived class.</summary>
    public string? Mark { get; init; }

    public OrderedDictionary<string, TypeShape>? Derived { get; set; }

    [JsonIgnore]
    public TypeShape Plain => Inner ?? this;

    public bool Is(TypeTraits traits) => Traits.HasFlag(traits);

    public MemberShape? Find(string member) => Array.Find(Members, one => one.Name == member);
}

[Flags]
internal enum TypeTraits
{
    None = 0,
    Struct = 1,
    Abstract = 2,
    Set = 4,
    Sorted = 8,
    Flags = 16,
    Anonymous = 32,
    OfDotNet = 64,
}

/// <summary>A member of an object, or a parameter of a method.</summary>
internal sealed class MemberShape
{
    public string Name { get; init; } = "";

    /// <summary>The choices of an enum are those that its converter writes.</summary>
    public TypeShape Type { get; init; } = null!;

    /// <summary>The class that declares it.</summary>
    public string Owner { get; init; } = "";

    /// <summary>The name of the member's own converter.</summary>
    public string? Converter { get; init; }

    public NullabilityState Nullability { get; init; }

    /// <summary>That of the items, if it is a collection.</summary>
    public NullabilityState ItemNullability { get; init; }

    /// <summary>Whether a reader refuses the JSON without it.</summary>
    public bool IsRequired { get; init; }

    /// <summary>Whether a reader drops its value.</summary>
    public bool IsComputed { get; init; }

    /// <summary>The names of the items of its tuples.</summary>
    public string?[]? Items { get; init; }

    public RuleShape[]? Rules { get; init; }

    /// <summary>
    /// In a state: the JSON that it gets if a stored object lacks it. Null if there is no single one.
    /// For a parameter: its default.
    /// </summary>
    public string? Initial { get; init; }

    /// <summary>The class of the initial value; null if it is the declared one.</summary>
    public string? InitialClass { get; init; }

    /// <summary>See <see cref="Shapes.InitialCode"/>.</summary>
    public string? InitialCode { get; init; }

    /// <summary>Null in a shape that was read from a file.</summary>
    [JsonIgnore]
    public Type? Declared { get; init; }
}

/// <summary>The attributes by which a class confirms changes.</summary>
/// <param name="Class">The name of the class, without its type arguments.</param>
internal sealed record Confirmations(string Class)
{
    public string[]? Removed { get; init; }

    public string[]? Retyped { get; init; }

    public static Confirmations Of(Type type) => new(ValueLoss.Name(type))
    {
        Removed = StoredNames.FindRemoved(type) is [_, ..] removed ? removed : null,
        Retyped = type.GetCustomAttributes<RetypedMembersAttribute>().SelectMany(static one => one.Names).ToArray() is [_, ..] retyped
            ? retyped
            : null,
    };

    public IEnumerable<string> List() => (Removed ?? []).Select(name => $"{Class} removes {name}")
        .Concat((Retyped ?? []).Select(name => $"{Class} retypes {name} {CountRetypes(name)}"));

    public bool IsRemoved(string name) => Removed?.Contains(name) == true;

    public int CountRetypes(string name) => Retyped?.Count(name) ?? 0;
}
