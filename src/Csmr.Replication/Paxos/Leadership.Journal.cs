using Csmr.Replication.Ports;

namespace Csmr.Replication.Paxos;

/// <content>S9: peers that are behind the log in memory.</content>
internal sealed partial class Leadership
{
    // A peer that loads a large snapshot may be silent for some seconds.
    private const int SilentElectionsMax = 10;

    /// <summary>Whether a peer that runs needs the journal: now, or behind the snapshot that it fetches.</summary>
    public bool HasPeerFarBehind => Array.Exists(
        _peerIds, id => _peers[id].Next <= _acceptor.Log.Base && _peers[id].SilenceTicks <= SilentElectionsMax * _options.ElectionTicksMax);

    /// <summary>The host has read the journal for a peer.</summary>
    public void TakeFromJournal(JournalRead read, ChosenEntries found)
    {
        if (_peers.TryGetValue(read.For, out var peer))
        {
            peer.Entries.Take(read.First, found);
            Replicate(read.For, always: true);
        }
    }
}
