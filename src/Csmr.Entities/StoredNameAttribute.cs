namespace Csmr.Entities;

/// <summary>
/// Lets a renamed method or parameter keep its old name in operations, later calls, messages and workflows. So waiting work still finds it.
/// </summary>
/// <param name="name">The old name in C#.</param>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Parameter)]
public sealed class StoredNameAttribute(string name) : Attribute
{
    /// <summary>The old name in C#.</summary>
    public string Name { get; } = name;
}
