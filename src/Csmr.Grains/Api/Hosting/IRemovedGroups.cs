namespace Csmr.Grains.Hosting;

/// <summary>All that one server keeps of groups that its manifest does not have. Thread-safe. Its methods use the disk.</summary>
public interface IRemovedGroups
{
    /// <summary>For the name of each group that was dropped, the number of its last drop.</summary>
    IReadOnlyDictionary<string, long> Drops { get; }

    /// <summary>Lists those of which the server may have data.</summary>
    GroupId[] ListStored();

    /// <summary>Lists those of which it knows anything, also that they were dropped.</summary>
    GroupId[] ListKnown();

    /// <summary>Lists the services that have left groups of its manifest, each with these groups.</summary>
    Dictionary<string, string[]> ListShared();

    /// <summary>Forgets the properties of such a service. The next one of its name may have others.</summary>
    void ForgetShards(string service);

    /// <summary>J5: carries their records out of the journal's segments.</summary>
    void Park();

    /// <summary>Deletes all that the server has of one, and remembers the number. After a crash, call it again.</summary>
    void Drop(GroupId group, long number);

    /// <summary>Takes the <see cref="Drops"/> of another server.</summary>
    void NoteDrops(IReadOnlyDictionary<string, long> drops);

    /// <summary>M16: whether a group was dropped without this disk. Its data here must not be used any more.</summary>
    bool HasMissedDrop(GroupId group);
}
