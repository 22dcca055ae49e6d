using Csmr.Replication.Ports;
using Csmr.Storage.Files;

namespace Csmr.Storage.Checkpoints;

/// <summary>Reads a checkpoint's file outside of a store.</summary>
public static class CheckpointFile
{
    /// <summary>Reads the head.</summary>
    /// <exception cref="CheckpointException">The file is no checkpoint, or it is damaged.</exception>
    public static CheckpointHead ReadHead(string path)
    {
        using var file = RealFileSystem.OfThisSystem.OpenToRead(path);
        return new CheckpointReader(file, path).Summary(id: null).Head!;
    }

    /// <summary>Lists the parts of the states, and checks them on the way.</summary>
    /// <exception cref="CheckpointException">The file is no checkpoint, or it is damaged.</exception>
    public static IEnumerable<(CheckpointGroup Group, ReadOnlyMemory<byte> Part)> Read(string path)
    {
        using var file = RealFileSystem.OfThisSystem.OpenToRead(path);
        var reader = new CheckpointReader(file, path);
        var groups = reader.Summary(id: null).Head!.Groups;
        foreach (var part in reader.Parts().Where(static part => !part.IsRequests))
        {
            yield return (groups[part.Group], part.Bytes);
        }
    }
}
