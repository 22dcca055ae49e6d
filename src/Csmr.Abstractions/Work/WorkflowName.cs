namespace Csmr.Work;

/// <summary>
/// The name of a workflow, with a type that the compiler checks. Keep it in a static field that both sides use:
/// <c>static readonly WorkflowName&lt;Payment&gt; Fulfil = new("Fulfil")</c>.
/// </summary>
/// <typeparam name="TInput">The type of its input.</typeparam>
/// <param name="name">The name.</param>
public sealed class WorkflowName<TInput>(string name)
{
    /// <summary>The name.</summary>
    public string Name { get; } = name;

    /// <inheritdoc/>
    public override string ToString() => Name;
}
