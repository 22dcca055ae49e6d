namespace Csmr.Entities;

/// <summary>
/// Marks a private method that the cluster runs once for each stored entity, before any other method sees it. Each parameter takes the
/// stored member of its name out of the state, with its old type. A parameter <c>string key</c> gets the entity's key.
/// </summary>
/// <example><code>[Migration(1)] private void UseCents(decimal price) => _cents = (long)(price * 100);</code></example>
/// <param name="number">1 for the first migration of a class, 2 for the next one, and so on.</param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class MigrationAttribute(int number) : Attribute
{
    /// <summary>Its place among the migrations of its class.</summary>
    public int Number { get; } = number;

    /// <summary>Whether its code is deleted. The build then refuses data that still need it, such as an old checkpoint.</summary>
    public bool IsRetired { get; set; }
}
