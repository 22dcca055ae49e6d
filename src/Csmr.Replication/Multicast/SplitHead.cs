namespace Csmr.Replication.Multicast;

/// <summary>What each share of a <see cref="SplitCall"/> says about the whole call, which its group cannot compute.</summary>
/// <param name="Fingerprint">The fingerprint that groups keep with the answer.</param>
/// <param name="Content">The fingerprint of this try, which names its round of votes.</param>
/// <param name="Lead">The position of the group that passes the shares on.</param>
/// <param name="HasAllShares">Whether the call has the list of all shares in place of a program.</param>
internal sealed record SplitHead(ulong Fingerprint, ulong Content, int Lead, bool HasAllShares)
{
    public static SplitHead Read(ref WireReader reader) => new(reader.UInt64(), reader.UInt64(), reader.Byte(), reader.Bool());

    public void Write(WireWriter writer)
    {
        writer.UInt64(Fingerprint);
        writer.UInt64(Content);
        writer.Byte((byte)Lead);
        writer.Bool(HasAllShares);
    }
}

/// <summary>Stands in a vote about a <see cref="SplitCall"/> in place of the call.</summary>
/// <param name="Content">See <see cref="SplitHead.Content"/>.</param>
/// <param name="Lead">The group whose proposal brings the call.</param>
internal sealed record CallReference(ulong Content, GroupId Lead)
{
    /// <summary>Makes the reference to a share; null for a whole call.</summary>
    public static CallReference? To(MulticastCall call) =>
        call.Split is { } split ? new CallReference(split.Content, call.Destinations[split.Lead]) : null;

    public static CallReference Read(ref WireReader reader) => new(reader.UInt64(), new GroupId(reader.String()));

    public void Write(WireWriter writer)
    {
        writer.UInt64(Content);
        writer.String(Lead.Name);
    }
}
