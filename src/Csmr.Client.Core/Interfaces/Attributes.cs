using System.Reflection;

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
