using System.Reflection;

namespace Csmr.Comparing;

/// <summary>How a value differs after it was written and read.</summary>
internal enum LossKind
{
    Value,
    Text,
    Type,
    Items,
    Order,
    Comparer,
    Shared,
    Static,
}

/// <summary>A value that does not come back as it was. The texts are replicated state, so a change needs a new level.</summary>
/// <param name="Place">The class and the member, as their author wrote them.</param>
/// <param name="Flaw">The end of a sentence that begins with the place.</param>
/// <param name="Advice">Whole sentences that say what to do.</param>
internal sealed record ValueLoss(string Place, string Flaw, string Advice)
{
    /// <summary>What a comparison has found; null for other losses.</summary>
    public LossKind? Kind { get; private init; }

    public static ValueLoss Of(LossKind kind, string place) => new(place, DescribeFlaw(kind), DescribeAdvice(kind)) { Kind = kind };

    /// <summary>The compiler names the field of a property, or of a constructor's parameter, in angle brackets.</summary>
    public static string GetWrittenName(FieldInfo field) =>
        field.Name is ['<', ..] generated ? generated[1..generated.IndexOf('>', StringComparison.Ordinal)] : field.Name;

    public static string Name(FieldInfo field) => $"{Name(field.DeclaringType!)}.{GetWrittenName(field)}";

    public static string Name(Type type) => type.Name.Split('`')[0];

    public override string ToString() => $"{Place} {Flaw}. {Advice}";

    private static string DescribeFlaw(LossKind kind) => kind switch
    {
        LossKind.Text => "has half of a surrogate pair, which is no text",
        LossKind.Type => "would come back as another type",
        LossKind.Items => "would come back with another number of items",
        LossKind.Order => "would come back in another order",
        LossKind.Comparer => "would come back with another comparer",
        LossKind.Shared => "shares an object with another member, and would come back with a copy",
        LossKind.Static => "holds a static object, and would come back with a copy",
        _ => "would come back with another value",
    };

    private static string DescribeAdvice(LossKind kind) => kind switch
    {
        LossKind.Text => "Cut texts between characters, for example with StringInfo.",
        LossKind.Type => "Declare it with its own type, or name the derived class with [JsonDerivedType].",
        LossKind.Items or LossKind.Order =>
            "Use a List for a Stack. In a set, remove an item before you change what it is compared by, and add it again.",
        LossKind.Comparer => "Give the comparer in the field's initializer, or keep it in a static readonly field.",
        LossKind.Shared => "Store a copy, or compute the member in a property.",
        LossKind.Static => "Use an enum or a record, or store the object's name.",
        _ => "Use a type whose JSON has all its data: public members, or a [JsonConverter] that loses nothing.",
    };
}
