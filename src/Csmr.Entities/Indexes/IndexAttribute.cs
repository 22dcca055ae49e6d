namespace Csmr.Entities.Indexes;

/// <summary>
/// Lets callers find and count entities by stored members. <c>[Index(nameof(Status), nameof(PlacedAt))]</c> at the class <c>Order</c> gives
/// the operations <c>find-order-by-status</c> and <c>count-order-by-status</c>.
/// </summary>
/// <remarks>It has a namespace of its own, because Entity Framework has an attribute of this name.</remarks>
/// <param name="members">
/// Fields or properties, also computed ones. The last one sorts the answer. A caller gives a value for each other one. One of them may be a
/// list: then each of its items finds the entity.
/// </param>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class IndexAttribute(params string[] members) : Attribute
{
    /// <summary>The names of the members in C#.</summary>
    public IReadOnlyList<string> Members { get; } = members ?? [];

    /// <summary>The end of the operations' names: <c>age</c> gives <c>find-order-by-age</c>. By default, the members give it.</summary>
    public string? Name { get; set; }

    /// <summary>
    /// Whether a null that a caller gives is a value, which is the default. Then only a missing argument finds all values, so a search
    /// never widens because a variable was null. With false, a null is a missing argument.
    /// </summary>
    public bool NullIsValue
    {
        get => StatedNullIsValue ?? true;
        set => StatedNullIsValue = value;
    }

    /// <summary>Whether its texts are found and sorted without regard to case. Answers have the texts as they are stored.</summary>
    public bool IgnoreCase { get; set; }

    /// <summary>Null if the attribute does not say it. Replicas of level 10 then take no null.</summary>
    internal bool? StatedNullIsValue { get; private set; }
}
