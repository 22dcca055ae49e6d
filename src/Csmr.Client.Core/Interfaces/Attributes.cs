using System.Reflection;
using System.Text.Json;

namespace Csmr.Client;

/// <summary>Names the exposed service of an interface. A name that the caller gives to <c>Service</c> comes first.</summary>
/// <param name="name">The name of the service.</param>
[AttributeUsage(AttributeTargets.Interface, Inherited = false)]
public sealed class CsmrServiceAttribute(string name) : Attribute
{
    /// <summary>The name of the service.</summary>
    public string Name { get; } = name;

    internal static string? Find(Type type) => type.GetCustomAttribute<CsmrServiceAttribute>()?.Name;
}

/// <summary>Names the operation of a method, or the argument of a parameter, if it differs from the name in C#.</summary>
/// <param name="name">The name in the composition.</param>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Parameter, Inherited = false)]
public sealed class CsmrNameAttribute(string name) : Attribute
{
    /// <summary>The name in the composition.</summary>
    public string Name { get; } = name;
}

/// <summary>
/// Marks the interface that <c>Csmr.Generator</c> makes of an entity or a class of operations. Its names and values have the form that the
/// server gives that class.
/// </summary>
/// <param name="name">The name of the class, in C# or in manifests.</param>
[AttributeUsage(AttributeTargets.Interface, Inherited = false)]
public sealed class CsmrClassAttribute(string name) : Attribute
{
    /// <summary>The name of the class in manifests.</summary>
    public string Name { get; } = JsonNamingPolicy.KebabCaseLower.ConvertName(name);
}
