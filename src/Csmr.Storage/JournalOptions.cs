using System.Text;
using Csmr.Replication.Ports;
using Csmr.Storage.Format;

namespace Csmr.Storage;

/// <summary>The options of a journal.</summary>
public sealed record JournalOptions
{
    /// <summary>The smallest size of a segment.</summary>
    public const int SegmentBytesMin = 8 * 1024;

    /// <summary>The largest size of a segment. One segment is in memory while the journal is opened.</summary>
    public const int SegmentBytesMax = 1024 * 1024 * 1024;

    /// <summary>The default size of a segment.</summary>
    public const int SegmentBytesUsual = 64 * 1024 * 1024;

    private const int NameBytesMax = 255;

    /// <summary>The silo's data directory; created when missing.</summary>
    public required string Directory { get; init; }

    /// <summary>The cluster that the silo belongs to.</summary>
    public required string Cluster { get; init; }

    /// <summary>The silo's name in the cluster, the same after every restart.</summary>
    public required string Node { get; init; }

    /// <summary>The size of the segments that are created from now on; a multiple of 4096. The first ones are smaller.</summary>
    public int SegmentBytes { get; init; } = SegmentBytesUsual;

    /// <summary>The size of the first segment. Each next one is twice as large, up to <see cref="SegmentBytes"/>.</summary>
    internal int FirstSegmentBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>Whether a new directory stays new over restarts, until its silo agrees to a level.</summary>
    public bool MarksFirstStart { get; init; }

    /// <summary>A batch is closed when it has this size; a single larger record makes a larger one.</summary>
    public int BatchBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>Receives one-line warnings about problems without harm so far. Called on a thread of the journal; must not throw.</summary>
    public Action<string>? OnWarning { get; init; }

    /// <summary>The largest payload of one record that fits into a segment.</summary>
    public int PayloadBytesMax =>
        SegmentBytes - SegmentHeader.Bytes - BatchFrame.MarkBytes - BatchFrame.HeaderBytes - (2 * RecordCodec.OverheadBytesMax) - NameBytesMax;

    /// <summary>Checks that the options make sense.</summary>
    /// <exception cref="ArgumentException">An option is invalid; the message names it.</exception>
    public void Validate()
    {
        Require(!string.IsNullOrWhiteSpace(Directory), nameof(Directory), "must be a path");
        Require(IsName(Cluster), nameof(Cluster), "must have 1 to 255 bytes and no control characters");
        Require(IsName(Node), nameof(Node), "must have 1 to 255 bytes and no control characters");
        Require(
            SegmentBytes is >= SegmentBytesMin and <= SegmentBytesMax && SegmentBytes % SegmentHeader.Bytes == 0,
            nameof(SegmentBytes),
            $"must be a multiple of {SegmentHeader.Bytes} from {SegmentBytesMin} to {SegmentBytesMax}");
        Require(BatchBytesMax > 0, nameof(BatchBytesMax), "must be positive");
    }

    /// <summary>The size of a segment, unless its first batch needs a larger one.</summary>
    /// <param name="number">The segment's number, from 1.</param>
    internal int GetSegmentBytes(long number) => (int)Math.Min(SegmentBytes, (long)FirstSegmentBytes << (int)Math.Min(number - 1, 20));

    /// <summary>Whether a text can be the name of a cluster, a node or a group.</summary>
    /// <param name="name">The text.</param>
    /// <returns>Whether it has 1 to 255 bytes in UTF-8 and no control characters.</returns>
    internal static bool IsName(string? name) =>
        !string.IsNullOrWhiteSpace(name) && !name.Any(char.IsControl) && Encoding.UTF8.GetByteCount(name) <= NameBytesMax;

    /// <summary>Checks that the journal can store some records, and read them again.</summary>
    internal void RequireWritable(IReadOnlyList<JournalRecord> records)
    {
        for (var i = 0; i < records.Count; i++)
        {
            Invariant.Require(records[i].Kind is >= JournalRecordKind.Identity and <= JournalRecordKind.Parked, "J2");
            if (records[i].Payload.Length is var bytes && bytes > PayloadBytesMax)
            {
                throw new ArgumentException(
                    $"a payload of {bytes} bytes is larger than the {PayloadBytesMax} that fit into a segment", nameof(records));
            }
        }
    }

    private static void Require(bool isRight, string option, string rule)
    {
        if (!isRight)
        {
            throw new ArgumentException($"{option} {rule}", option);
        }
    }
}
