using Csmr.Machines.RowMachines;

namespace Csmr.Services.KeyValue;

/// <summary>The state of the store.</summary>
/// <remarks>
/// All versions come from one revision counter. Therefore the version of a key always increases, even after a delete, and no data about deleted keys
/// must be kept.
/// </remarks>
internal sealed class KvState
{
    /// <summary>Creates a state.</summary>
    /// <param name="revision">The last assigned version.</param>
    /// <param name="restored">See <see cref="Restored"/>.</param>
    public KvState(long revision = 0, long restored = 0) => (Revision, Restored) = (revision, restored);

    /// <summary>The last assigned version. It never decreases, and no key has a higher version.</summary>
    public long Revision { get; private set; }

    /// <summary>
    /// The version of all keys from the last restore; 0 if there was none. If an entry has a smaller version, this one counts instead. A restore can therefore give millions of keys a new
    /// version in constant time.
    /// </summary>
    public long Restored { get; private set; }

    /// <summary>The entries. Use <see cref="Put"/> to change them, because it assigns the versions.</summary>
    public KvPages Entries { get; init; } = new();

    /// <summary>The keys that expire.</summary>
    public KvExpiries Expiries { get; private init; } = new(new TimedRows());

    /// <summary>Copies the state in constant time.</summary>
    public KvState Copy() => new(Revision, Restored) { Entries = Entries.Copy(), Expiries = new(Expiries.Rows.Copy()) };

    /// <summary>Changes the machine's version.</summary>
    public void Raise(int version) => Expiries.Rows.AreStored = version >= Levels.StoresWork;

    /// <summary>Raises the revision to a number, unless it is already higher.</summary>
    public void RaiseRevision(long revision) => Revision = Math.Max(Revision, revision);

    /// <summary>Gives all keys a new version, because this state replaces another one.</summary>
    /// <param name="revision">The last version that the other state assigned.</param>
    public void Replace(long revision)
    {
        RaiseRevision(revision);
        Restored = ++Revision;
    }

    /// <summary>Finds an entry.</summary>
    public bool TryGet(string key, out KvEntry entry)
    {
        var isThere = Entries.TryGet(key, out entry);
        entry = Renewed(entry);
        return isThere;
    }

    /// <summary>Returns the entries from a key on, sorted by key. The state must not change meanwhile, but its copies may.</summary>
    public IEnumerable<KvEntry> From(string key) => Restored == 0 ? Entries.From(key) : Entries.From(key).Select(Renewed);

    /// <summary>Removes a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">Its version.</param>
    /// <returns>Whether the key existed.</returns>
    public bool Remove(string key, out long version)
    {
        var isThere = Entries.Remove(key, out version);
        Expiries.Set(key, null);
        version = Math.Max(version, Restored);
        return isThere;
    }

    /// <summary>Sets the value and the expiry of a key, and returns its new version.</summary>
    public long Put(string key, byte[] value, KvExpiry? expiry)
    {
        if (Entries.Set(key, ++Revision, value))
        {
            Expiries.Add(key, expiry);
        }
        else
        {
            Expiries.Set(key, expiry);
        }

        return Revision;
    }

    private KvEntry Renewed(KvEntry entry) => entry.Version < Restored ? entry with { Version = Restored } : entry;
}
