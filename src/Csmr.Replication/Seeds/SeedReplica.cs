using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Seeds;

/// <summary>One replica of the membership table: performs the effects of a <see cref="PaxosNode"/>, and executes its log.</summary>
internal sealed class SeedReplica
{
    private readonly SeedOptions _options;
    private readonly ISeedHost _host;
    private readonly Func<IReadOnlyList<string>> _listVoting;
    private readonly Dictionary<long, Action<SeedMessage>> _waiting = [];

    // The configuration may be too old to name the leader.
    private readonly Dictionary<ReplicaId, string> _senders = [];
    private MembersMachine _machine = new();
    private SeedSnapshot? _installed;
    private Slot _applied;
    private Slot _saved;
    private long _lastToken;
    private bool _isStopped;

    /// <summary>Makes a replica from its disk.</summary>
    /// <param name="options">The seed's options.</param>
    /// <param name="host">Its host.</param>
    /// <param name="id">The replica's id.</param>
    /// <param name="ticket">The ticket if the replica joins a table; else null.</param>
    /// <param name="records">The records of the disk.</param>
    /// <param name="snapshot">The newest snapshot of the disk.</param>
    /// <param name="listVoting">Lists the seeds that vote and answer.</param>
    public SeedReplica(
        SeedOptions options, ISeedHost host, ReplicaId id, JoinTicket? ticket, IReadOnlyList<JournalRecord> records, SeedSnapshot? snapshot,
        Func<IReadOnlyList<string>> listVoting)
    {
        (_options, _host, _installed, _listVoting) = (options, host, snapshot, listVoting);
        var own = new NodeOptions
        {
            Cluster = options.Cluster,
            Group = SeedOptions.Group,
            Self = id,
            Members = [.. options.Seeds.Select(static (name, place) => new Member(new ReplicaId(place), Node: name))],
            JoinTicket = ticket,
            Incarnation = host.Draw() | 1,
            Seed = host.Draw(),
            RetainedBytesMax = options.RetainedBytes,
            Snapshot = snapshot?.Start,
        };
        Node = new PaxosNode(own, records);
    }

    public PaxosNode Node { get; }

    public ReplicaId Id => Node.Options.Self;

    /// <summary>The id of the table; 0 until this replica belongs to one.</summary>
    public ulong Table => Node.Ticket is { } ticket ? GetTable(ticket) : 0;

    /// <summary>A disk agrees to one formation only, so its incarnation names the table.</summary>
    public static ulong GetTable(JoinTicket ticket) => ticket.Incarnations[0];

    public void Tick() => Step(() => Node.Tick(_host.Now));

    public void Receive(string seed, PeerMessage message)
    {
        // Y2: the ids and ballots of another table mean nothing here. The formation checks its messages itself.
        if (message.Message is SnapshotAsk ask && message.Table == Table)
        {
            SendSnapshot(seed, message, ask);
        }
        else if (message.Message is Hello or AgreedTo or FormedBy || (message.Table == Table && message.To == Id))
        {
            _senders[message.From] = seed;
            Step(() => Node.Receive(message.From, message.Message));
        }
    }

    public void Serve(TableRequest request, Action<SeedMessage> answer)
    {
        var token = ++_lastToken;
        _waiting.Add(token, answer);
        if (request.Command is { } command && request.Table == Table)
        {
            // Silos compare signs of life with their wall clocks. The group's time may be far from those for hours after a wrong clock.
            var (now, writer) = (_host.Now, new WireWriter());
            writer.VarInt(now.WallMs);
            command.Write(writer);
            Step(() => Node.Propose(token, writer.ToArray(), now));
        }
        else
        {
            Step(() => Node.Read(token));
        }
    }

    /// <summary>Proposes a configuration, unless the node refuses it.</summary>
    public bool TryChange(GroupConfiguration next)
    {
        var isProposed = false;
        Step(() => isProposed = Node.Change(++_lastToken, next, _host.Now) is null);
        return isProposed;
    }

    public void HandOver() => Step(() => Node.HandOver());

    /// <summary>Gives up all requests. Callbacks of the host have no effect from now on.</summary>
    public void Stop()
    {
        _isStopped = true;
        foreach (var answer in _waiting.Values)
        {
            answer(new NotLeading(SeedStage.Empty));
        }

        _waiting.Clear();
    }

    private void Step(Action step)
    {
        if (_isStopped)
        {
            return;
        }

        step();
        var effects = Node.Effects;
        if (effects.Records.Count > 0)
        {
            var (upTo, start) = (effects.RecordsUpTo, effects.Base);
            _host.Append(effects.Records, () => Step(() => Persisted(upTo, start)));
        }

        effects.Messages.ForEach(Send);
        if (effects.Restore > Slot.None)
        {
            (_machine, _applied, _saved) = (_installed!.Machine, effects.Restore, effects.Restore);
        }

        effects.Deliveries.ForEach(Execute);
        effects.ReadyReads.ForEach(token => Answer(token, isDone: false, [.. _machine.Rows]));
        effects.GivenUp.ForEach(GiveUp);
        effects.SnapshotWrites.ForEach(Install);
        effects.Clear();
        if (_applied.Number - _saved.Number >= _options.SnapshotSlots)
        {
            Save();
        }
    }

    private void Persisted(long upTo, Slot start)
    {
        Node.Persisted(upTo);
        if (start > Slot.None)
        {
            _host.DeleteSnapshots(start);
        }
    }

    private string? FindSeed(ReplicaId id) =>
        Node.Configuration.Find(id) is { } member ? SeedRepair.GetSeed(member) : _senders.GetValueOrDefault(id);

    private void Send(Envelope envelope)
    {
        if (FindSeed(envelope.To) is { } seed && seed != _options.Name)
        {
            _host.Send(seed, new PeerMessage(Table, Id, envelope.To, envelope.Message));
        }
    }

    private void Execute(Delivery delivery)
    {
        _applied = delivery.Slot;
        for (var i = 0; i < delivery.Entry.Proposals.Length; i++)
        {
            var reader = new WireReader(delivery.Entry.Proposals[i]);
            var nowMs = reader.VarInt();
            var isDone = _machine.Apply(MembersCommand.Read(ref reader), nowMs);
            if (i < delivery.Tokens.Count)
            {
                Answer(delivery.Tokens[i], isDone, []);
            }
        }
    }

    private void Answer(long token, bool isDone, MemberRow[] rows)
    {
        if (_waiting.Remove(token, out var answer))
        {
            answer(new TableAnswer(Table, _machine.Version, isDone, rows, _listVoting()));
        }
    }

    private void GiveUp(GivenUp givenUp)
    {
        if (_waiting.Remove(givenUp.Token, out var answer))
        {
            var leader = Node.Status.Leader is { } id && id != Id ? FindSeed(id) : null;
            answer(new NotLeading(Table == 0 ? SeedStage.Beginning : SeedStage.Member, leader ?? ""));
        }
    }

    // Each step executes all chosen entries, so the newest configuration is the one after the applied slot.
    private byte[] Capture() => new SeedSnapshot(_applied, Node.Configuration, _machine).Pack();

    // If the disk is full, the next try comes after as many slots.
    private void Save()
    {
        var slot = _saved = _applied;
        _host.Save(slot, Capture(), isSaved =>
        {
            if (isSaved)
            {
                Step(() => Node.Compact(slot));
            }
        });
    }

    // A new replica knows only the first ids of the seeds, so the answer comes under the id that it has asked. A snapshot is no vote.
    private void SendSnapshot(string seed, PeerMessage request, SnapshotAsk ask)
    {
        var bytes = _applied >= ask.AtLeast ? Capture() : [];
        var part = new SnapshotPart(bytes.Length > 0 ? _applied : Slot.None, bytes.Length, 0, bytes);
        _host.Send(seed, new PeerMessage(Table, request.To, request.From, part));
    }

    private void Install(SnapshotPart part)
    {
        var snapshot = SeedSnapshot.Read(part.Bytes);
        _host.Save(snapshot.Slot, part.Bytes.ToArray(), isSaved => Step(() =>
        {
            if (isSaved)
            {
                _installed = snapshot;
                Node.Install(snapshot.Start);
            }
            else
            {
                Node.SnapshotRejected();
            }
        }));
    }
}
