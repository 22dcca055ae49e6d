namespace Csmr.Entities;

/// <summary>
/// Makes a class a replicated service. There is one object for each key. Its instance fields are its state, and its public methods are
/// its operations.
/// </summary>
/// <param name="name">The name in manifests. By default it follows from the class: <c>StockItem</c> is <c>stock-item</c>.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class EntityAttribute(string? name = null) : Attribute
{
    /// <summary>The name in manifests; null if it follows from the class. Give it before you rename the class.</summary>
    public string? Name { get; } = name;

    /// <summary>A class whose properties are the settings that a manifest may give (<see cref="EntityContext.Settings{T}"/>).</summary>
    public Type? Settings { get; set; }

    /// <summary>The names of libraries whose code is not checked for determinism. You promise that the calls into them are.</summary>
    public string[] TrustedAssemblies { get; set; } = [];
}

/// <summary>Marks a method of an entity that changes nothing. It needs no log entry, unless it uses the time or random numbers.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ReadAttribute : Attribute;
