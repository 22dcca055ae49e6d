namespace Csmr.Grains.Routing;

/// <summary>Why a group refuses some calls (FS1). It is no replicated state.</summary>
/// <param name="Reason">For people, with what to do.</param>
/// <param name="IsSevere">
/// Whether the platform's own writes of data must wait too: messages, restores, moved keys, and later calls that add data.
/// </param>
[GenerateSerializer, Immutable, Alias("csmr.Shortage")]
internal sealed record Shortage([property: Id(0)] string Reason, [property: Id(1)] bool IsSevere)
{
    // A server of level 10 sends none: it only lacks room for data.
    [Id(2)]
    private readonly Lacks _lacks;

    /// <summary>What the group has no room for.</summary>
    public Lacks Lacks
    {
        get => _lacks == Lacks.None ? Lacks.Data : _lacks;
        init => _lacks = value;
    }

    /// <summary>Joins two shortages.</summary>
    public static Shortage? Worse(Shortage? one, Shortage? other)
    {
        if (one is null || other is null)
        {
            return one ?? other;
        }

        var (graver, milder) = other.IsSevere ? (other, one) : (one, other);
        return graver.Has(milder.Lacks) ? graver : graver with { Reason = $"{graver.Reason} {milder.Reason}", Lacks = one.Lacks | other.Lacks };
    }

    public bool Has(Lacks lacks) => (Lacks & lacks) == lacks;
}

/// <summary>What a group can lack room for. Each kind refuses only the calls that would add to it.</summary>
[Flags, Alias("csmr.Lacks")]
internal enum Lacks
{
    None = 0,

    /// <summary>New data.</summary>
    Data = 1,

    /// <summary>Also the results of work that has begun. Workers need them to empty a service, so they are refused last.</summary>
    Results = 2,

    /// <summary>The answer for a new idempotency key.</summary>
    Keys = 4,

    /// <summary>Also the answers for sessions and numbered keys, although each of those replaces an earlier one.</summary>
    Sessions = 8,

    /// <summary>The answers to calls without a key, until gateways have acknowledged the earlier ones.</summary>
    OpenAnswers = 16,

    /// <summary>A further atomic call.</summary>
    PendingCalls = 32,

    /// <summary>Also the answers to calls that gateways have accepted already. The leader refuses these.</summary>
    AcceptedCalls = 64,
}
