namespace Csmr.Services;

/// <summary>An operation of a built-in machine, with everything that the machine needs for it.</summary>
internal sealed record Operation<TMachine>(OperationDefinition Definition)
{
    /// <summary>
    /// By default, a read reads and an update writes its one key (<see cref="OperationDefinition.KeyParameters"/>), or else everything.
    /// </summary>
    public Func<Invocation, Footprint> Footprint { get; init; } = Definition switch
    {
        { KeyParameters: [var key], Access: OperationAccess.Read } => call => Csmr.Footprint.Read(call.Text(key)),
        { KeyParameters: [var key] } => call => Csmr.Footprint.Write(call.Text(key)),
        _ => static _ => Csmr.Footprint.Everything,
    };

    public required Func<TMachine, Invocation, ApplyContext, Outcome> Apply { get; init; }
}
