namespace Csmr.Replication.Machine;

/// <summary>
/// The last restores of a group. Part of the replicated state. SH5: in a shared group each service has its own, which supersedes only the
/// answers about that service. A kept answer does not name its services, but the command that repeats its request does.
/// </summary>
internal sealed class Restores
{
    private readonly SortedDictionary<string, LastRestore> _ofServices = new(StringComparer.Ordinal);
    private LastRestore _ofGroup = new();

    /// <summary>Reads the output of <see cref="Pack"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are something else.</exception>
    public static Restores Read(ref WireReader reader, int level)
    {
        var restores = new Restores { _ofGroup = LastRestore.Read(ref reader, level) };
        for (var left = level >= Levels.SharesGroups ? reader.Count(2) : 0; left > 0; left--)
        {
            restores._ofServices[reader.String()] = LastRestore.Read(ref reader, level);
        }

        return restores;
    }

    /// <summary>Notes a restore. <paramref name="service"/> is null if the group is not shared.</summary>
    public void Add(string? service, LastRestore restore)
    {
        if (service is null)
        {
            _ofGroup = restore;
        }
        else
        {
            _ofServices[service] = restore;
        }
    }

    /// <inheritdoc cref="LastRestore.OnExecuted"/>
    public void OnExecuted(RequestId id, Slot slot, int level)
    {
        _ofGroup.OnExecuted(id, slot, level);
        if (_ofServices.Count == 0)
        {
            return;
        }

        foreach (var restore in _ofServices.Values)
        {
            restore.OnExecuted(id, slot, level);
        }
    }

    /// <summary>Whether a restore has replaced the state that an answer is about.</summary>
    /// <param name="isAbout">Tells whether the request may be about a service; null if it may be about each.</param>
    public bool Supersedes(RequestId id, Slot slot, Predicate<string>? isAbout) =>
        _ofGroup.Supersedes(id, slot) || _ofServices.Any(one => one.Value.Supersedes(id, slot) && isAbout?.Invoke(one.Key) != false);

    public byte[] Pack(int level)
    {
        var writer = new WireWriter();
        writer.Raw(_ofGroup.Pack(level));
        if (level >= Levels.SharesGroups)
        {
            writer.VarUInt((uint)_ofServices.Count);
            foreach (var (service, restore) in _ofServices)
            {
                writer.String(service);
                writer.Raw(restore.Pack(level));
            }
        }

        return writer.ToArray();
    }
}
