using Csmr.Machines;

namespace Csmr.Replication.Paxos;

/// <summary>
/// The members of a group after some slot. Configurations are chosen in the log: the one that is chosen in a slot holds
/// for all later slots until the next one (Lamport, Malkhi, Zhou, "Reconfiguring a State Machine", 2010, with a window of one).
/// Immutable.
/// </summary>
public sealed class GroupConfiguration
{
    /// <summary>Ids in use at one time, at most.</summary>
    public const int MembersMax = 64;

    // Programs that know only the first level refuse configurations with more.
    private const int FirstIdsMax = 1000;

    private const byte FirstFormat = 1;
    private const byte LevelFormat = 2;
    private const byte LanesFormat = 3;
    private const byte SecretFormat = 4;

    /// <summary>Makes one.</summary>
    /// <param name="number">Its number: 0 for the one that the group was formed with, then one more each time.</param>
    /// <param name="nextId">The id that the next new member gets. Ids are never reused, so that votes of a lost disk cannot count for another one.</param>
    /// <param name="members">The members, in order of their ids.</param>
    public GroupConfiguration(long number, int nextId, IReadOnlyList<Member> members)
    {
        (Number, NextId, Members) = (number, nextId, members);
        Voters = [.. members.Where(static member => !member.IsLearner).Select(static member => member.Id)];
    }

    /// <summary>Its number.</summary>
    public long Number { get; }

    /// <summary>The id that the next new member gets.</summary>
    public int NextId { get; }

    /// <summary>The members, in order of their ids.</summary>
    public IReadOnlyList<Member> Members { get; }

    /// <summary>The level of the group from here on (<see cref="Levels"/>).</summary>
    public int Level { get; private init; } = Levels.First;

    /// <summary>The version of the state machine from here on. If the machine is part of the platform, its version is the level.</summary>
    public int MachineVersion { get; private init; } = MachineDefinition.FirstVersion;

    /// <summary>The seed of the entities' random numbers (<see cref="Levels.KeepsSecret"/>); null for none. No answer shows it.</summary>
    internal string? Secret { get; private init; }

    /// <summary>In the merged log of a group with lanes: the configuration of each lane. Else empty.</summary>
    public IReadOnlyList<GroupConfiguration> Lanes { get; private init; } = [];

    /// <summary>The members whose votes count.</summary>
    public IReadOnlyList<ReplicaId> Voters { get; }

    /// <summary>The number of votes that decide: a majority of the voters.</summary>
    public int Quorum => (Voters.Count / 2) + 1;

    /// <summary>Whether all replicas can read this configuration: a group has limits for its members, and for the ids that it has given since it was formed.</summary>
    /// <returns>Null, or what exceeds its limit and what to do.</returns>
    public string? FindExcess() => Members.Count > MembersMax ? $"a group can have {MembersMax} replicas: remove one first"
        : NextId > MessageCodec.OrdinalMax ? $"the group has had {MessageCodec.OrdinalMax} replicas, and ids are never used again: restore a checkpoint of it into a new group"
        : NextId > FirstIdsMax && Level < Replay.ManyReplicaIds ? $"the group has had {FirstIdsMax} replicas, and can have more only after the upgrade of the cluster: finish it first (csmr upgrade finish)"
        : null;

    /// <summary>The configuration that a group is formed with.</summary>
    /// <param name="members">The members, in order of their ids 0 … n - 1.</param>
    /// <returns>The configuration.</returns>
    public static GroupConfiguration Initial(IReadOnlyList<Member> members) => new(0, members.Count, members);

    /// <summary>The configuration of a merged log. Its members and its level are those of the first lane.</summary>
    internal static GroupConfiguration OfLanes(long number, GroupConfiguration[] lanes) => new(number, lanes[0].NextId, lanes[0].Members)
    {
        Level = lanes[0].Level,
        MachineVersion = lanes[0].MachineVersion,
        Secret = lanes[0].Secret,
        Lanes = lanes,
    };

    /// <summary>The member with an id.</summary>
    /// <param name="id">The id.</param>
    /// <returns>The member; null if there is none.</returns>
    public Member? Find(ReplicaId id)
    {
        // Each step of a replica comes here, and an enumerator would be allocated.
        for (var i = 0; i < Members.Count; i++)
        {
            if (Members[i].Id == id)
            {
                return Members[i];
            }
        }

        return null;
    }

    /// <summary>Whether an id's votes count.</summary>
    /// <param name="id">The id.</param>
    /// <returns>Whether they do.</returns>
    public bool IsVoter(ReplicaId id) => Find(id) is { IsLearner: false };

    /// <summary>The next configuration, with one member more, which does not vote yet.</summary>
    /// <param name="node">The name of its silo.</param>
    /// <param name="isWitness">Whether it only votes.</param>
    /// <returns>The configuration.</returns>
    public GroupConfiguration With(string node, bool isWitness) => With(new Member(new ReplicaId(NextId), isWitness, Node: node));

    /// <summary>The same for a member that has its id, which is not below <see cref="NextId"/>.</summary>
    internal GroupConfiguration With(Member member) => Next(member.Id.Ordinal + 1, [.. Members, member with { IsLearner = true }]);

    /// <summary>The next configuration, in which a learner votes.</summary>
    /// <param name="id">The learner.</param>
    /// <returns>The configuration.</returns>
    public GroupConfiguration WithVoter(ReplicaId id) =>
        Next(NextId, [.. Members.Select(member => member.Id == id ? member with { IsLearner = false } : member)]);

    /// <summary>The next configuration, without a member.</summary>
    /// <param name="id">The member.</param>
    /// <returns>The configuration.</returns>
    public GroupConfiguration Without(ReplicaId id) => Next(NextId, [.. Members.Where(member => member.Id != id)]);

    /// <summary>The next configuration, with the same members, in which the group may do more.</summary>
    /// <param name="level">The level.</param>
    /// <param name="machineVersion">The version of the state machine.</param>
    /// <returns>The configuration.</returns>
    public GroupConfiguration Raised(int level, int machineVersion) =>
        new(Number + 1, NextId, Members) { Level = level, MachineVersion = machineVersion, Secret = Secret };

    /// <summary>The same configuration with a secret, unless it has one or its level knows none.</summary>
    /// <param name="secret">A random text.</param>
    /// <returns>The configuration.</returns>
    public GroupConfiguration WithSecret(string secret) => Secret is not null || Level < Levels.KeepsSecret
        ? this
        : new(Number, NextId, Members) { Level = Level, MachineVersion = MachineVersion, Secret = secret };

    /// <summary>
    /// Whether this may follow another: it has the next number, and differs in one member at most, so that any quorum of one has a voter in
    /// common with any quorum of the other; or in its level or version, which never go down (V7).
    /// </summary>
    /// <param name="current">The other.</param>
    /// <returns>Whether it may.</returns>
    public bool Follows(GroupConfiguration current)
    {
        var changed = Members.Count(member => current.Find(member.Id) != member) + current.Members.Count(member => Find(member.Id) is null);
        var isRaised = Level != current.Level || MachineVersion != current.MachineVersion;
        return Number == current.Number + 1 && changed + (isRaised ? 1 : 0) <= 1 && Voters.Count > 0 && Level >= current.Level && MachineVersion >= current.MachineVersion;
    }

    /// <summary>Packs it.</summary>
    /// <returns>The bytes.</returns>
    public byte[] Pack()
    {
        var writer = new WireWriter(64);
        Write(writer);
        return writer.ToArray();
    }

    /// <summary>Packs it.</summary>
    /// <param name="writer">The destination.</param>
    internal void Write(WireWriter writer)
    {
        if (Lanes.Count > 0)
        {
            WriteLanes(writer);
            return;
        }

        var isFirst = Level == Levels.First && MachineVersion == MachineDefinition.FirstVersion;
        if (Secret is not null)
        {
            writer.Byte(SecretFormat);
            writer.String(Secret);
        }

        writer.Byte(isFirst ? FirstFormat : LevelFormat);
        if (!isFirst)
        {
            writer.VarUInt((uint)Level);
            writer.VarUInt((uint)MachineVersion);
        }

        writer.VarUInt((ulong)Number);
        writer.VarUInt((uint)NextId);
        writer.VarUInt((uint)Members.Count);
        foreach (var member in Members)
        {
            writer.VarUInt((uint)member.Id.Ordinal);
            writer.Bool(member.IsWitness);
            writer.Bool(member.IsLearner);
            writer.String(member.Node);
        }
    }

    /// <summary>Reads the output of <see cref="Pack"/>.</summary>
    /// <param name="packed">The bytes.</param>
    /// <returns>The configuration.</returns>
    /// <exception cref="WireFormatException">The bytes are no configuration.</exception>
    public static GroupConfiguration Read(ReadOnlyMemory<byte> packed)
    {
        var reader = new WireReader(packed);
        var configuration = Read(ref reader);
        reader.End();
        return configuration;
    }

    /// <summary>Reads the output of <see cref="Write"/>.</summary>
    /// <param name="reader">The source.</param>
    /// <returns>The configuration.</returns>
    /// <exception cref="WireFormatException">The bytes are no configuration.</exception>
    internal static GroupConfiguration Read(ref WireReader reader)
    {
        var format = reader.Byte();
        return format == LanesFormat ? ReadLanes(ref reader) : Read(format, ref reader);
    }

    private static GroupConfiguration Read(byte format, ref WireReader reader)
    {
        if (format == SecretFormat)
        {
            var secret = reader.String();
            return reader.Byte() == LevelFormat && Read(LevelFormat, ref reader) is { Level: >= Levels.KeepsSecret } plain
                ? plain.WithSecret(secret)
                : throw new WireFormatException("a configuration has a secret before its level knows one");
        }

        if (format is not (FirstFormat or LevelFormat))
        {
            throw new WireFormatException($"unknown format {format} of a configuration: a newer program wrote it");
        }

        var (level, machineVersion) = format == FirstFormat ? (Levels.First, MachineDefinition.FirstVersion) : (ReadVersion(ref reader), ReadVersion(ref reader));
        if (level < Levels.First || machineVersion < MachineDefinition.FirstVersion || (format == LevelFormat && level == Levels.First && machineVersion == MachineDefinition.FirstVersion))
        {
            throw new WireFormatException($"a configuration of level {level} with machine version {machineVersion} in format {format}");
        }

        var number = reader.Number();
        var nextId = reader.VarUInt();
        var members = new Member[reader.Count(4)];
        for (var i = 0; i < members.Length; i++)
        {
            var id = reader.VarUInt();
            members[i] = id < nextId && (i == 0 || id > (uint)members[i - 1].Id.Ordinal)
                ? new Member(new ReplicaId((int)id), reader.Bool(), reader.Bool(), reader.String())
                : throw new WireFormatException($"member {id} of a configuration is out of order");
        }

        return nextId <= MessageCodec.OrdinalMax && members.Length <= MembersMax
            ? new GroupConfiguration(number, (int)nextId, members) { Level = level, MachineVersion = machineVersion }
            : throw new WireFormatException($"a configuration has {members.Length} members of {nextId} ids");
    }

    private static GroupConfiguration ReadLanes(ref WireReader reader)
    {
        var (number, lanes) = (reader.Number(), new GroupConfiguration[reader.Count(4)]);
        for (var i = 0; i < lanes.Length; i++)
        {
            lanes[i] = Read(reader.Byte(), ref reader);
        }

        return lanes.Length > 0 ? OfLanes(number, lanes) : throw new WireFormatException("a configuration of lanes has no lane");
    }

    private void WriteLanes(WireWriter writer)
    {
        writer.Byte(LanesFormat);
        writer.VarUInt((ulong)Number);
        writer.VarUInt((uint)Lanes.Count);
        foreach (var lane in Lanes)
        {
            lane.Write(writer);
        }
    }

    private static int ReadVersion(ref WireReader reader) =>
        reader.Number() is <= int.MaxValue and var version ? (int)version : throw new WireFormatException("a configuration has a version above all");

    private GroupConfiguration Next(int nextId, IReadOnlyList<Member> members) =>
        new(Number + 1, nextId, members) { Level = Level, MachineVersion = MachineVersion, Secret = Secret };
}
