namespace Csmr.Composition.Plans;

/// <summary>A possible refusal of a step.</summary>
/// <param name="Code">Its code.</param>
/// <param name="Argument">The position of the only argument that can cause it; -1 if there are other causes.</param>
/// <param name="BytesMax">The size of that argument, in bytes, up to which the refusal is impossible.</param>
public readonly record struct StepRefusal(string Code, int Argument, long BytesMax)
{
    /// <summary>The machine version that introduced the refusal. Calls that need only older versions never get it.</summary>
    public int Since { get; init; }

    /// <summary>Returns the possible refusals of an operation.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="settings">The service's settings; null if they are unknown.</param>
    /// <returns>The refusals.</returns>
    public static IReadOnlyList<StepRefusal> Of(OperationDefinition operation, MachineSettings? settings) =>
    [
        .. operation.Refusals.Select(refusal => refusal.OnlyAbove is { } limit && settings is not null
            ? new StepRefusal(refusal.Code, operation.IndexOf(limit.Parameter), settings[limit.BytesMaxSetting].AsLong())
            {
                Since = refusal.Since,
            }
            : new StepRefusal(refusal.Code, -1, 0) { Since = refusal.Since }),
    ];

    /// <summary>Combines the refusals of two services with the same machine, for a step that may reach either of them.</summary>
    /// <param name="left">The refusals of the first service.</param>
    /// <param name="right">The refusals of the second service.</param>
    /// <returns>The refusals with the smaller limits.</returns>
    public static IReadOnlyList<StepRefusal> Combine(IReadOnlyList<StepRefusal> left, IReadOnlyList<StepRefusal> right) =>
        [.. left.Zip(right, static (one, other) => one.BytesMax <= other.BytesMax ? one : other)];
}
