using Csmr.Storage.Files;

namespace Csmr.Storage.Snapshots;

/// <summary>The result of a scan of a snapshot's file.</summary>
/// <param name="GoodBytes">The size of the valid part: the header and complete frames.</param>
/// <param name="Damage">The damage after that, in words; null if the file is valid.</param>
internal readonly record struct SnapshotScan(long GoodBytes, string? Damage)
{
    /// <summary>Reads and verifies a whole file.</summary>
    /// <param name="file">The file.</param>
    /// <param name="header">The header that it must have.</param>
    /// <param name="take">Gets the header and every frame, in order, each verified: its offset, its bytes (valid during the call).</param>
    /// <returns>The result.</returns>
    public static SnapshotScan Run(IJournalFile file, byte[] header, Action<long, ReadOnlyMemory<byte>>? take = null)
    {
        var frames = new SnapshotFrames(file, header);
        while (frames.MoveNext())
        {
            take?.Invoke(frames.GoodBytes - frames.Current.Length, frames.Current);
        }

        return new SnapshotScan(frames.GoodBytes, frames.Damage);
    }
}
