using Csmr.Grains.Routing;

namespace Csmr.Grains.Replicas.Room;

/// <summary>What one replica lacks.</summary>
/// <param name="Memory">Why it cannot hold more state; null if it can.</param>
/// <param name="Disk">Why its disk is full; null if it is not.</param>
internal readonly record struct RoomReport(Shortage? Memory, Shortage? Disk)
{
    public bool HasRoom => Memory is null && Disk is null;

    /// <summary>Whether a snapshot may show that deletions have made room.</summary>
    public bool NeedsSnapshots => Disk is not null || Memory?.Has(Lacks.Data) == true;

    /// <summary>FS3: finds the shortage of a group in which no majority both runs and has room on its disks.</summary>
    /// <param name="voters">The report of each voting replica; null for one that is down.</param>
    public static Shortage? JudgeDisks(IReadOnlyList<RoomReport?> voters)
    {
        var majority = (voters.Count / 2) + 1;
        var disks = voters.OfType<RoomReport>().Select(static report => report.Disk).ToList();
        if (disks.Count(static disk => disk is null) >= majority)
        {
            return null;
        }

        var isSevere = disks.Count(static disk => disk is not { IsSevere: true }) < majority;
        string[] reasons = [.. disks.OfType<Shortage>().Select(static disk => disk.Reason)];
        var advice = disks.Count < voters.Count ? " Or start the replica that is down." : "";
        return reasons.Length > 0 ? new Shortage(string.Join(' ', reasons) + advice, isSevere) : null;
    }

    public bool IsAsGraveAs(RoomReport other) =>
        (Memory?.IsSevere, Memory?.Lacks) == (other.Memory?.IsSevere, other.Memory?.Lacks) && Disk?.IsSevere == other.Disk?.IsSevere;
}
