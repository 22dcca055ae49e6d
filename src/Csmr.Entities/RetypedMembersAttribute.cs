namespace Csmr.Entities;

/// <summary>
/// Confirms that each stored or waiting value of these members fits their new types. Without it, a group refuses a build in which a member
/// has a type that may not read them. For a parameter, put it at the entity.
/// </summary>
/// <param name="names">The stored names, as the refusal says them.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, AllowMultiple = true)]
public sealed class RetypedMembersAttribute(params string[] names) : Attribute
{
    /// <summary>The stored names.</summary>
    public IReadOnlyList<string> Names { get; } = names ?? [];
}
