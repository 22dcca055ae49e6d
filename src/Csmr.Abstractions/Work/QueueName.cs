namespace Csmr.Work;

/// <summary>
/// The name of a queue, with a type that the compiler checks. Keep it in a static field that both sides use:
/// <c>static readonly QueueName&lt;Mail&gt; Mails = new("mails")</c>.
/// </summary>
/// <typeparam name="TBody">The type of its jobs.</typeparam>
/// <param name="name">The name.</param>
public sealed class QueueName<TBody>(string name)
{
    /// <summary>The name.</summary>
    public string Name { get; } = name;

    /// <inheritdoc/>
    public override string ToString() => Name;
}
