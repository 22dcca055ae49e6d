using Csmr.Storage.Format;

namespace Csmr.Storage.Snapshots;

/// <summary>The options of a snapshot store.</summary>
public sealed record SnapshotStoreOptions
{
    /// <summary>The silo's data directory. The snapshots are in a subdirectory.</summary>
    public required string Directory { get; init; }

    /// <summary>The cluster that the silo belongs to.</summary>
    public required string Cluster { get; init; }

    /// <summary>Receives one-line warnings about problems without harm so far: the file, the position and the action to take. Called on any thread; must not throw.</summary>
    public Action<string>? OnWarning { get; init; }

    /// <summary>The clock that decides when a peer has stopped reading.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>The content of a full frame; the same at all replicas.</summary>
    internal int FrameBytes { get; init; } = SnapshotFrame.ContentBytesMax;

    /// <summary>The content of the largest snapshot that is loaded as one array.</summary>
    internal long ContentBytesMax { get; init; } = SnapshotFrame.AllContentBytesMax;

    /// <summary>How long a snapshot is kept after a peer has read from it.</summary>
    public static TimeSpan ReaderTime { get; } = TimeSpan.FromMinutes(1);
}
