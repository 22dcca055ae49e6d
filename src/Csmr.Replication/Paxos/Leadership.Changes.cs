namespace Csmr.Replication.Paxos;

/// <content>Changes of the configuration (A7).</content>
internal sealed partial class Leadership
{
    private const int HeartbeatsMissedMax = 3;

    /// <summary>Proposes a change of the configuration.</summary>
    /// <param name="token">The host's name for it.</param>
    /// <param name="next">The next configuration.</param>
    /// <returns>The reason why it is refused; null if it is proposed.</returns>
    public string? Change(long token, GroupConfiguration next)
    {
        if (FindChangeProblem(next) is { } reason)
        {
            return reason;
        }

        (_changeSlot, _changeToken) = (_acceptor.Log.Last.Next, token);
        _acceptor.Accept(_changeSlot, Entry.Pack(_clock.ReadMs(), next));
        foreach (var peer in _peerIds)
        {
            Replicate(peer, always: false);
        }

        return null;
    }

    /// <summary>The configuration that this ballot has proposed is chosen. Its voters decide from the next slot on.</summary>
    private void Reconfigure()
    {
        var before = _peerIds;
        _configuration = _acceptor.Configurations.Current;
        _peerIds = ListPeers();
        foreach (var id in before.Except(_peerIds))
        {
            // The removed member learns of the change from this message, or later when it asks for votes.
            SendAccept(id, _peers[id].Next ?? Slot.None.Next, []);
            _peers.Remove(id);
        }

        foreach (var id in _peerIds)
        {
            Replicate(id, always: true);
        }

        CountVotes();
    }

    private ReplicaId[] ListPeers()
    {
        ReplicaId[] others =
        [
            .. _configuration.Members.Where(member => member.Id != _options.Self).OrderBy(static member => member.Node, StringComparer.Ordinal).Select(static member => member.Id),
        ];
        foreach (var id in others)
        {
            _peers.TryAdd(id, new PeerProgress(new PeerEntries(id, _options, _acceptor, _effects)));
        }

        return others;
    }

    /// <summary>Counts the voters of a configuration that answered within a time, including this replica.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="ticksMax">The time, in ticks.</param>
    /// <param name="addsTransferTime">Whether a peer gets extra time for the entries that are being sent to it.</param>
    private int CountResponsive(GroupConfiguration configuration, int ticksMax, bool addsTransferTime = false) => configuration.Voters.Count(
        id => id == _options.Self || (_peers.TryGetValue(id, out var peer) && peer.SilenceTicks <= ticksMax + (addsTransferTime ? _options.GetTransferTicks(peer.InFlightBytes) : 0)));

    private string? FindChangeProblem(GroupConfiguration next)
    {
        if (!IsServing || IsHandingOver)
        {
            return "the leader does not serve yet, or is about to go: try again";
        }

        if (_changeSlot > _acceptor.ChosenUpTo)
        {
            return "another change is under way: try again when it is done";
        }

        if (!next.Follows(_configuration))
        {
            return $"configuration {next.Number} does not follow {_configuration.Number}: the group was changed meanwhile; try again";
        }

        if (next.Find(_options.Self) is not { IsLearner: false, IsWitness: false })
        {
            return "the leader itself goes: hand the leadership over first";
        }

        foreach (var id in next.Voters)
        {
            if (!_configuration.IsVoter(id) && _peers[id].Reported.Number + _options.LearnerLagSlotsMax < _acceptor.ChosenUpTo.Number)
            {
                return $"replica {id} has the log up to slot {_peers[id].Reported} only, of {_acceptor.ChosenUpTo}: it can vote when it has caught up";
            }
        }

        // A voter that has missed a few heartbeats may have failed. The election time-out would be too long a wait to risk the quorum.
        var heard = CountResponsive(next, HeartbeatsMissedMax * _options.HeartbeatTicks);
        return heard >= next.Quorum
            ? null
            : $"the group would lose its quorum: {heard} of the {next.Voters.Count} voters answer, {next.Quorum} are needed";
    }
}
