namespace Csmr.Entities;

/// <summary>
/// Says which calls create an entity. Each class needs it.
/// If a method of a class has it, all others refuse an unknown key with <see cref="NotFound"/>, reads
/// and messages too. An operation refuses one unless that parameter has it. At the class, it lets each call use an unknown key.
/// </summary>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Parameter | AttributeTargets.Class)]
public sealed class CreatesAttribute : Attribute
{
    /// <summary>The code of the refusal of an unknown key.</summary>
    public const string NotFound = "entity.not-found";
}
