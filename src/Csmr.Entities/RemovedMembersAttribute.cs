namespace Csmr.Entities;

/// <summary>
/// Confirms that members are gone and were not renamed. Without it, a group refuses a build in which a class has lost a stored name and has
/// gained another one.
/// </summary>
/// <param name="names">The stored names, as the refusal says them: <c>total</c> for the field <c>_total</c>.</param>
[AttributeUsage(
    AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Enum | AttributeTargets.Interface, AllowMultiple = true)]
public sealed class RemovedMembersAttribute(params string[] names) : Attribute
{
    /// <summary>The stored names.</summary>
    public IReadOnlyList<string> Names { get; } = names ?? [];

    /// <summary>
    /// Whether the next update of an entity drops their values. Otherwise they stay, so that an earlier build finds them.
    /// </summary>
    public bool Erase { get; set; }
}
