using Csmr.Replication.Paxos;

namespace Csmr.Replication.Seeds;

/// <summary>
/// The rules by which a seed without data gets a new replica. The leader removes the lost replica, adds a learner, and makes it a voter.
/// </summary>
internal static class SeedRepair
{
    private const char Separator = '/';

    /// <summary>
    /// Y1: the configuration names a new replica by its seed and that seed's draw. The seed takes the id only while it has this draw, so
    /// no id is given to two disks.
    /// </summary>
    public static string NameReplica(string seed, ulong draw) => $"{seed}{Separator}{draw:x16}";

    public static string GetSeed(Member member) => member.Node.Split(Separator)[0];

    public static Member? Find(GroupConfiguration configuration, string seed) =>
        configuration.Members.FirstOrDefault(member => GetSeed(member) == seed);

    /// <summary>Ids are never reused, so a removed replica never becomes a member again.</summary>
    public static bool IsRemoved(ReplicaId id, GroupConfiguration chosen) => id.Ordinal < chosen.NextId && chosen.Find(id) is null;

    public static bool Has(SeedReport report, ulong table, Member member) =>
        report.Replica is { } replica && replica.Table == table && replica.Id == member.Id;

    /// <summary>Whether the member's seed neither has the replica nor is about to get it.</summary>
    public static bool HasLost(SeedReport report, ulong table, Member member) => report.Stage switch
    {
        SeedStage.Empty => member.Node != NameReplica(GetSeed(member), report.Draw),
        SeedStage.Beginning => false,
        _ => !Has(report, table, member),
    };

    /// <summary>Finds the leader's next change for one seed.</summary>
    /// <param name="current">The configuration.</param>
    /// <param name="table">The id of the table.</param>
    /// <param name="seeds">The number of seeds.</param>
    /// <param name="seed">The seed.</param>
    /// <param name="report">Its answer to a request that was sent in this configuration.</param>
    /// <returns>The next configuration; null if there is nothing to do.</returns>
    public static GroupConfiguration? FindNext(GroupConfiguration current, ulong table, int seeds, string seed, SeedReport report)
    {
        if (Find(current, seed) is not { } member)
        {
            return report.Stage == SeedStage.Empty ? current.With(NameReplica(seed, report.Draw), isWitness: false) : null;
        }

        if (HasLost(report, table, member))
        {
            // Y2: one voter is missing at most, so each quorum is a majority of all seeds. Two tables never have one at the same time.
            return member.IsLearner || current.Voters.Count == seeds ? current.Without(member.Id) : null;
        }

        var hasCaughtUp = Has(report, table, member) && report.Replica!.Configuration.Number == current.Number;
        return member.IsLearner && hasCaughtUp ? current.WithVoter(member.Id) : null;
    }
}
