namespace Csmr.Grains.Routing;

/// <summary>Why a group takes no write that may add data (FS1). It is no replicated state.</summary>
/// <param name="Reason">For people, with what to do.</param>
/// <param name="IsSevere">Whether the platform's own writes must wait too: messages, restores, moved keys, and later calls that add data.</param>
[GenerateSerializer, Immutable, Alias("csmr.Shortage")]
internal sealed record Shortage([property: Id(0)] string Reason, [property: Id(1)] bool IsSevere)
{
    public static Shortage? Worse(Shortage? one, Shortage? other) => one is null || other is { IsSevere: true } ? other ?? one : one;
}
