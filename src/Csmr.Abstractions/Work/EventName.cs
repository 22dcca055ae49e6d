namespace Csmr.Work;

/// <summary>
/// The name of a workflow's event, with a type that the compiler checks. Keep it in a static field that both sides use:
/// <c>static readonly EventName&lt;Parcel&gt; Packed = new("packed")</c>.
/// </summary>
/// <typeparam name="TData">The type of its payload.</typeparam>
/// <param name="name">The name.</param>
public sealed class EventName<TData>(string name)
{
    /// <summary>The name.</summary>
    public string Name { get; } = name;

    /// <inheritdoc/>
    public override string ToString() => Name;
}
