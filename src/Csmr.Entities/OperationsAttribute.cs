namespace Csmr.Entities;

/// <summary>
/// Makes each public method of a static class an atomic operation over entities. A parameter of an entity's class, or a list of them, is a
/// key for the caller and the object for the method.
/// </summary>
/// <param name="name">The name in manifests. By default it follows from the class: <c>Checkout</c> is <c>checkout</c>.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class OperationsAttribute(string? name = null) : Attribute
{
    /// <summary>The name in manifests; null if it follows from the class.</summary>
    public string? Name { get; } = name;
}

/// <summary>Gives an entity of an operation its key. Callers have no argument for it.</summary>
/// <param name="key">The key.</param>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class FixedKeyAttribute(string key) : Attribute
{
    /// <summary>The key.</summary>
    public string Key { get; } = key;
}

/// <summary>
/// Marks the entity whose group runs the operation. Choose the one that most calls share. By default it is the first entity with a fixed
/// key, or else the first one.
/// </summary>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class HomeAttribute : Attribute;

/// <summary>Names the service of an operation's entity, if the manifest has several with its class.</summary>
/// <param name="service">The name in the manifest.</param>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class InServiceAttribute(string service) : Attribute
{
    /// <summary>The name in the manifest.</summary>
    public string Service { get; } = service;
}
