namespace Csmr.Grains.Routing;

/// <summary>A call that one replica executes for a long time.</summary>
[GenerateSerializer, Immutable, Alias("csmr.LongCall")]
public sealed record LongCall
{
    /// <summary>The node of the replica.</summary>
    [Id(0)]
    public required string Node { get; init; }

    /// <summary>The operation of the state machine.</summary>
    [Id(1)]
    public required string Operation { get; init; }

    /// <summary>The beginning of its key, on one line; null if it has several keys, or none.</summary>
    [Id(2)]
    public string? Key { get; init; }

    /// <summary>The build that executes it; null if the server keeps no builds.</summary>
    [Id(3)]
    public string? Build { get; init; }

    /// <summary>How long it has run. Pauses of the whole process do not count.</summary>
    [Id(4)]
    public TimeSpan Age { get; init; }

    /// <summary>Whether it has run for longer than the limit.</summary>
    [Id(5)]
    public bool IsHanging { get; init; }

    /// <summary>Tells this execution from other ones at the same replica.</summary>
    [Id(6)]
    internal long Number { get; init; }

    /// <summary>The digest of the packed call if it only reads; null for an update.</summary>
    [Id(7)]
    internal string? ReadDigest { get; init; }

    /// <summary>Names the call in one sentence.</summary>
    /// <param name="showsKey">Whether the reader may see keys.</param>
    public string Describe(bool showsKey)
    {
        var key = showsKey && Key is not null ? $", key '{Key}'" : "";
        var build = Build is null ? "" : $", build {Build}";
        return $"Operation '{Operation}' hangs at {Node} ({(long)Age.TotalSeconds} s{key}{build}).";
    }
}
