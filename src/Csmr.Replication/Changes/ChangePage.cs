using Csmr.Changes;

namespace Csmr.Replication.Changes;

/// <summary>The answer to a <see cref="ChangeQuery"/>.</summary>
public sealed class ChangePage
{
    /// <summary>Why the follower must begin anew; null if it can go on.</summary>
    public ChangeKind? Reset { get; init; }

    /// <summary>The changes, in order.</summary>
    public List<(ChangePosition Position, Change Change)> Changes { get; } = [];

    /// <summary>The position after the changes.</summary>
    public ChangePosition End { get; set; }

    /// <summary>The next missing keys, with their values at <see cref="End"/>.</summary>
    public List<Change> Keys { get; } = [];

    /// <summary>Whether the limit has cut off further changes or keys.</summary>
    public bool HasMore { get; set; }

    /// <summary>Reads the bytes from <see cref="Pack"/>.</summary>
    public static ChangePage Read(ReadOnlyMemory<byte> packed)
    {
        var reader = new WireReader(packed);
        var page = new ChangePage { Reset = reader.Byte() is > 0 and var reset ? (ChangeKind)reset : null, End = ChangePosition.Read(ref reader), HasMore = reader.Bool() };
        for (var left = reader.Count(7); left > 0; left--)
        {
            page.Changes.Add((ChangePosition.Read(ref reader), ChangeCodec.Read(ref reader)));
        }

        while (reader.Remaining > 0)
        {
            page.Keys.Add(ChangeCodec.Read(ref reader));
        }

        return page;
    }

    public byte[] Pack()
    {
        var writer = new WireWriter(1024);
        writer.Byte((byte?)Reset ?? 0);
        End.Write(writer);
        writer.Bool(HasMore);
        writer.VarUInt((uint)Changes.Count);
        foreach (var (position, change) in Changes)
        {
            position.Write(writer);
            change.Write(writer);
        }

        Keys.ForEach(key => key.Write(writer));
        return writer.ToArray();
    }
}
