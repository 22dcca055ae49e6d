using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.TestKit.Simulation;

/// <content>What the host does with the effects of a step.</content>
internal sealed partial class SimulatedReplica
{
    // The host's law: append, hand out, answer, send.
    private void Take()
    {
        var node = Node!;
        var effects = node.Effects;
        var hasRecords = effects.Records.Count > 0;
        if (hasRecords)
        {
            foreach (var record in effects.Records)
            {
                RequireSnapshot(record);
                _oracle.Append(Ordinal, record);
            }

            Disk.Append(effects.Records, effects.RecordsUpTo);
        }

        HandOut(effects);
        SendAll(effects);
        if (Node is null)
        {
            effects.Clear();
            return;
        }

        effects.Clear();
        var status = node.Status;
        _leaderWatch.Stepped(_status, status, node.Configuration);
        _status = status;
        _oracle.Check(Ordinal, status);
        if (_open > 0 && Status.Role != NodeRole.Leader)
        {
            throw new ViolationException("H1", $"r{Ordinal} does not lead and keeps {_open} proposals and reads open");
        }

        if (HasFileWork)
        {
            _surroundings.FilesWait(this);
        }

        if (hasRecords)
        {
            _surroundings.Appended(this);
            if (_bug == HostBug.FlushNotAwaited)
            {
                Persisted(Disk.Count);
            }
        }
    }

    // S1: nothing is dropped that no whole snapshot of this replica covers. (What an earlier base has dropped is gone already, whatever became
    // of that one's snapshot: a replica that joins on the disk writes its base there.)
    private void RequireSnapshot(in JournalRecord record)
    {
        if (record.Kind == JournalRecordKind.Base && record.Slot.Number > Shadow.Base && !Snapshots.Has(record.Slot))
        {
            _oracle.Fail("S1", $"r{Ordinal} writes a base at slot {record.Slot} and has no snapshot there");
        }
    }

    private void HandOut(Effects effects)
    {
        foreach (var read in effects.SnapshotReads)
        {
            _reads.Enqueue(read);
        }

        foreach (var part in effects.SnapshotWrites)
        {
            _writes.Enqueue(part);
        }

        foreach (var read in effects.JournalReads)
        {
            _journalReads.Enqueue((read, Disk.Count));
        }

        if (effects.Restore > Slot.None)
        {
            if (!Snapshots.Has(effects.Restore))
            {
                throw new ViolationException("S2", $"r{Ordinal} is to go on from a snapshot at slot {effects.Restore} that it does not have");
            }

            _executed = effects.Restore.Number;
            _oracle.Restore(Ordinal, effects.Restore);
            _surroundings.Restored(this, effects.Restore);
        }

        _open -= effects.ReadyReads.Count + effects.GivenUp.Count;
        foreach (var delivery in effects.Deliveries)
        {
            _open -= delivery.Tokens.Count;

            // A planted skip or double hits one slot in eight.
            var isHit = (_bug is HostBug.DeliverySkipped or HostBug.DeliveryDoubled) && delivery.Slot.Number % 8 == 5;
            for (var times = isHit ? (_bug == HostBug.DeliveryDoubled ? 2 : 0) : 1; times > 0; times--)
            {
                _oracle.Deliver(Ordinal, delivery);
                _surroundings.Delivered(this, delivery);
            }
        }

        foreach (var token in effects.ReadyReads)
        {
            _surroundings.ReadReady(this, token);
        }

        foreach (var givenUp in effects.GivenUp)
        {
            _surroundings.GivenUp(this, givenUp);
        }
    }

    private void SendAll(Effects effects)
    {
        var envelopes = effects.Messages;
        if (_bug != HostBug.None && envelopes.Count > 0)
        {
            envelopes = Tampered(envelopes);
        }

        foreach (var envelope in envelopes)
        {
            _audit.Leave(Ordinal, envelope);
            _leaderWatch.Leave(envelope.To, envelope.Message, Status);
            if (EntriesPerTick > 0 && envelope.Message is PreVote && Status.ChosenUpTo.Number - _executed > Node!.Options.ExecutionLagSlotsMax)
            {
                _oracle.Fail("L3", $"r{Ordinal} stands for election, having executed slot {_executed} of {Status.ChosenUpTo}");
            }

            if (!_surroundings.Send(this, envelope))
            {
                return;
            }
        }
    }

    private List<Envelope> Tampered(List<Envelope> envelopes)
    {
        _tampered.Clear();
        foreach (var envelope in envelopes)
        {
            _tampered.Add(envelope with { Message = Tampered(envelope.Message) });
        }

        return _tampered;
    }

    private Message Tampered(Message message)
    {
        switch (message)
        {
            case Promise promise when _bug == HostBug.PromiseWithoutChosen:
                return promise with { Entries = Array.FindAll(promise.Entries, entry => entry.Slot > promise.ChosenUpTo) };
            case Promise promise when _bug == HostBug.PromiseWithoutUnchosen:
                return promise with { Entries = Array.FindAll(promise.Entries, entry => entry.Slot <= promise.ChosenUpTo) };
            case Promise promise when _bug == HostBug.PromiseWithWrongBallots:
                return promise with { Entries = Array.ConvertAll(promise.Entries, entry => entry with { Ballot = new Ballot(1, entry.Ballot.Leader) }) };
            case Promise promise:
                _staleBallot = promise.Ballot;
                return promise;
            case Reject reject when _bug == HostBug.PromiseBelowPromise && reject.Ballot >= _staleBallot:
                return new Promise(reject.Ballot, Slot.None.Next, Status.Last, Status.Last, Slot.None, Slot.None, 0, []);
            case Accepted accepted when _bug == HostBug.AcceptedTooFar && Shadow.AppendedPromise == accepted.Ballot:
                return accepted with { UpTo = accepted.UpTo.Next };
            case Accept accept when _bug == HostBug.ChosenTooFar && accept.ChosenUpTo < Status.Last:
                return accept with { ChosenUpTo = accept.ChosenUpTo.Next };
            default:
                return message;
        }
    }
}
