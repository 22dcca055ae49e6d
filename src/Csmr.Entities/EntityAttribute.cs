namespace Csmr.Entities;

/// <summary>
/// Makes a class a replicated service. There is one object for each key. Its instance fields are its state, and its public methods are
/// its operations.
/// </summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class EntityAttribute : Attribute
{
    /// <summary>Marks a class. It must also say <see cref="CreatesAttribute">which calls create its entity</see>.</summary>
    /// <param name="name">The name in manifests. By default it follows from the class: <c>StockItem</c> is <c>stock-item</c>.</param>
    public EntityAttribute(string? name = null) => Name = name;

    /// <summary>The name in manifests; null if it follows from the class. Give it before you rename the class.</summary>
    public string? Name { get; }

    /// <summary>
    /// The group that stores the entities. Classes with the same group share one log. Null for the default, which is <c>entities</c>
    /// without a manifest. In a manifest, a service's <c>group</c> comes first, then this, then <c>defaults.group</c>.
    /// </summary>
    public string? Group { get; set; }

    /// <summary>A class whose properties are the settings that a manifest may give (<see cref="EntityContext.Settings{T}"/>).</summary>
    public Type? Settings { get; set; }

    /// <summary>The names of libraries whose code is not checked for determinism. You promise that the calls into them are.</summary>
    public string[] TrustedAssemblies { get; set; } = [];

    /// <summary>
    /// Members or types that the check names in a message, such as <c>RSA.VerifyData</c> or <c>RSA</c>. You promise that this entity's use
    /// of them gives each replica the same result.
    /// </summary>
    public string[] TrustedMembers { get; set; } = [];

    /// <summary>The most steps of one call. A round of a loop is one step. The default is 2,000,000,000, which takes seconds.</summary>
    public long StepsMax { get; set; } = 2_000_000_000;

    /// <summary>The size of the largest array, text or collection that a call may make. The default is 256 MiB.</summary>
    public long BytesMax { get; set; } = 256 << 20;
}

/// <summary>Marks a method of an entity that changes nothing. It needs no log entry, unless it uses the time or random numbers.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ReadAttribute : Attribute;
