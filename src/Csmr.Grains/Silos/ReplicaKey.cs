using Orleans.Runtime;

namespace Csmr.Grains.Silos;

/// <summary>The key of a replica's grains: <c>silo/group</c>. That silo has the replica's disk.</summary>
internal static class ReplicaKey
{
    /// <summary>The grain type of log grains.</summary>
    public const string LogGrainType = "csmr-log";

    /// <summary>The grain type of replica grains.</summary>
    public const string ReplicaGrainType = "csmr-replica";

    /// <summary>The grain type of <see cref="ISiloGrain"/>.</summary>
    public const string SiloGrainType = "csmr-silo";

    /// <summary>The beginning of the grain types of checkpoints, backups, erasure and history.</summary>
    public const string AdministrationPrefix = "csmr-administration-";

    /// <summary>The grain type at which a server of level 10 asks for these features.</summary>
    public const string KeeperGrainType = "csmr-keeper";

    /// <summary>The grain type of the grain that answers the verifier and the balancer.</summary>
    public const string UpkeepGrainType = "csmr-upkeep";

    /// <summary>The grain type of the grain that passes on calls of other silos.</summary>
    public const string RelayGrainType = "csmr-relay";

    /// <summary>Makes the key of a silo's own grains, by its name.</summary>
    /// <param name="silo">The silo's name.</param>
    /// <returns>The key.</returns>
    public static string OfSilo(string silo) => $"{silo}/silo";

    /// <summary>Makes the key of a silo's own grains, by its address. Several silos may have one name for a moment.</summary>
    /// <param name="silo">The silo's address.</param>
    /// <returns>The key.</returns>
    public static string OfSilo(SiloAddress silo) => OfSilo(silo.ToParsableString());

    /// <summary>Makes the key of a replica's grains.</summary>
    /// <param name="silo">The silo's name.</param>
    /// <param name="group">The group.</param>
    /// <returns>The key.</returns>
    public static string Of(string silo, GroupId group) => $"{silo}/{group.Name}";

    /// <summary>Reads a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="silo">The silo's name.</param>
    /// <param name="group">The group.</param>
    /// <returns>Whether the text is a key.</returns>
    public static bool TryRead(string? key, out string silo, out GroupId group)
    {
        var at = key?.IndexOf('/', StringComparison.Ordinal) ?? -1;
        if (at <= 0 || at == key!.Length - 1)
        {
            (silo, group) = ("", default);
            return false;
        }

        (silo, group) = (key[..at], new GroupId(key[(at + 1)..]));
        return true;
    }

    /// <summary>Tells whether the key of a grain names its silo.</summary>
    /// <param name="id">The grain.</param>
    /// <returns>Whether it does.</returns>
    public static bool IsPinned(GrainId id) =>
        id.Type.Value.AsSpan().SequenceEqual("csmr-log"u8)
        || id.Type.Value.AsSpan().SequenceEqual("csmr-replica"u8)
        || id.Type.Value.AsSpan().SequenceEqual("csmr-silo"u8)
        || id.Type.Value.AsSpan().StartsWith("csmr-administration-"u8)
        || id.Type.Value.AsSpan().SequenceEqual("csmr-keeper"u8)
        || id.Type.Value.AsSpan().SequenceEqual("csmr-upkeep"u8)
        || id.Type.Value.AsSpan().SequenceEqual("csmr-relay"u8);
}
