using Csmr.Replication.Ports;
using Csmr.Storage.Format;

namespace Csmr.Storage.Recovery;

/// <summary>Stores a silo's level in the identity of its data directory. Older programs read the identity before they open the directory.</summary>
/// <param name="directory">The directory, locked.</param>
/// <param name="identity">Its identity.</param>
/// <param name="isNew">Whether the directory was just created, or its first start was cut short.</param>
internal sealed class DirectoryLevel(DataDirectory directory, JournalIdentity identity, bool isNew) : ISiloLevel
{
    private readonly Lock _lock = new();
    private volatile JournalIdentity _identity = identity;
    private volatile bool _isNew = isNew;

    /// <inheritdoc/>
    public SiloLevel Current => _identity.Level;

    /// <inheritdoc/>
    public bool IsNew => _isNew;

    /// <inheritdoc/>
    public void Raise(SiloLevel level)
    {
        lock (_lock)
        {
            var raised = Current.With(level);
            if (!ReferenceEquals(raised, Current))
            {
                var next = _identity.Raised(raised);
                directory.WriteIdentity(next);
                _identity = next;
                FirstStartMark.Delete(directory);
            }
        }
    }

    /// <inheritdoc/>
    public void NoteOldCluster()
    {
        lock (_lock)
        {
            FirstStartMark.Delete(directory);
            _isNew = false;
        }
    }
}
