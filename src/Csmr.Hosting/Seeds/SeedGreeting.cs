namespace Csmr.Hosting.Seeds;

/// <summary>The first frame in each direction of a connection. Later versions may append members, and must keep these.</summary>
/// <param name="Cluster">The sender's cluster.</param>
/// <param name="Name">The sender's name.</param>
/// <param name="Seeds">The sender's list of seeds.</param>
internal sealed record SeedGreeting(string Cluster, string Name, string Seeds)
{
    /// <summary>The version of the frames, messages and commands that this program knows.</summary>
    public const int Protocol = 2;

    /// <summary>The first version in which a seed passes a request to the leader.</summary>
    public const int RelayProtocol = 2;

    private const string Mark = "csmr-seeds";

    /// <summary>The oldest protocol that the sender understands.</summary>
    public long OldestProtocol { get; init; } = 1;

    /// <summary>The newest protocol that the sender understands. A connection uses the newest one that both sides understand.</summary>
    public long NewestProtocol { get; init; } = Protocol;

    /// <summary>Reads the output of <see cref="Write"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no greeting.</exception>
    public static SeedGreeting Read(ReadOnlyMemory<byte> frame)
    {
        var reader = new WireReader(frame);
        if (reader.String() != Mark)
        {
            throw new WireFormatException("the first frame is no greeting");
        }

        var (oldest, newest) = (reader.Number(), reader.Number());
        return new SeedGreeting(ReadLine(ref reader), ReadLine(ref reader), ReadLine(ref reader))
        {
            OldestProtocol = oldest,
            NewestProtocol = newest,
        };
    }

    public void Write(WireWriter writer)
    {
        writer.String(Mark);
        writer.VarUInt((ulong)OldestProtocol);
        writer.VarUInt((ulong)NewestProtocol);
        writer.String(Cluster);
        writer.String(Name);
        writer.String(Seeds);
    }

    /// <summary>Compares another server's greeting with this one. Both sides come to the same result.</summary>
    /// <returns>Why the two cannot work together; null if they can.</returns>
    public string? FindConflict(SeedGreeting other) =>
        other.Cluster != Cluster ? $"{other.Name} belongs to cluster '{other.Cluster}', and {Name} to '{Cluster}'"
        : other.OldestProtocol > NewestProtocol || other.NewestProtocol < OldestProtocol
            ? $"{other.Name} understands the protocols {other.OldestProtocol} to {other.NewestProtocol} of seeds, and {Name} "
                + $"{OldestProtocol} to {NewestProtocol}. Upgrade by one release at a time"
        : other.Seeds != Seeds ? $"the lists of seeds differ: {other.Name} has --seeds {other.Seeds}, and {Name} has --seeds {Seeds}"
        : null;

    // The texts go into the log.
    private static string ReadLine(ref WireReader reader) => reader.String() is var text && !text.Any(char.IsControl)
        ? text
        : throw new WireFormatException("a greeting has a control character");
}
