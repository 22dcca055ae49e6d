using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Multicast;

/// <summary>A group that is only its log and its replicated state. Now and then a copy takes the place of the state (S2), and the original goes on beside it.</summary>
/// <param name="id">Its name.</param>
/// <param name="retentionMs">For how long results may be kept.</param>
internal sealed class WalkedGroup(GroupId id, long retentionMs)
{
    private readonly List<Entry> _log = [];
    private readonly List<(GroupId To, long Oldest, long Newest)> _outgoing = [];
    private ReplicaCopy? _copy;
    private ReplicatedMachine? _original;

    public GroupId Id { get; } = id;

    public ReplicatedMachine Machine { get; private set; } = NewMachine(id, retentionMs);

    /// <summary>By group, what it is known to have received.</summary>
    public Dictionary<int, long> Known { get; } = [];

    public long TimeMs { get; set; }

    /// <summary>The cuts that the last entry has made.</summary>
    public IReadOnlyList<StateCut> Cuts { get; private set; } = [];

    /// <summary>The replicated state of a group, before the first entry.</summary>
    public static ReplicatedMachine NewMachine(GroupId id, long retentionMs) => new(
        ListMachineType.Instance, MachineSettings.Defaults(ListMachineType.Instance.Definition), new SessionLimits { RetentionMsMax = retentionMs }, id, ListLanguage.Instance);

    /// <summary>Applies the next entry.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="replies">Where the replies go; cleared first.</param>
    /// <param name="isCopied">Whether a copy begins, or takes the place of the state.</param>
    /// <returns>The snapshot that a copy was made of; null for none.</returns>
    public byte[]? Apply(Entry entry, List<byte[]> replies, bool isCopied)
    {
        replies.Clear();
        _log.Add(entry);
        Machine.Apply(Machine.AppliedUpTo.Next, entry, replies);
        Cuts = Machine.TakeCuts();
        if (_original is not null)
        {
            ReplicaCopy.ApplySame(Machine, replies, _original, entry);
            if (!_original.TakeCuts().SelectMany(static cut => cut.Requests).SequenceEqual(Cuts.SelectMany(static cut => cut.Requests)))
            {
                throw new ViolationException("R11", $"the replicas of {Id} have cut different requests");
            }
        }

        _copy?.Add(entry);
        if (!isCopied)
        {
            return null;
        }

        if (_copy is null)
        {
            _copy = new ReplicaCopy(Machine);
            return null;
        }

        _original = Machine;
        Machine = _copy.Finish(NewMachine(Id, retentionMs), Machine);
        _ = Machine.TakeCuts(); // The original's are taken already.
        var snapshot = _copy.Snapshot();
        _copy = null;
        return snapshot;
    }

    /// <summary>R11: a cut knows each request of which it has an effect.</summary>
    public void RequireKnown(StateCut cut, (string Key, long[] Items)[] lists, IEnumerable<ListRequest> requests)
    {
        var items = lists.SelectMany(static list => list.Items.Select(item => (list.Key, item))).ToHashSet();
        var known = cut.Requests.Select(static one => one.Session).ToHashSet();
        var lost = requests.FirstOrDefault(request =>
            !known.Contains(request.Id.Session) && request.History.Appends.Exists(append => items.Contains((append.Key, append.Item))));
        if (lost is not null && Machine.Level >= Levels.KeepsKeys)
        {
            throw new ViolationException("R11", $"the cut '{cut.Id}' of {Id} has an effect of {lost.History.Name}, but not its request");
        }
    }

    /// <summary>A leader sends what lies in an outbox, from where it knows or, being new, from the beginning.</summary>
    /// <param name="groups">All groups.</param>
    /// <param name="random">What it sends.</param>
    /// <returns>The group that gets it, the proposal, and the group that hears what was received, or -1; null where there is nothing to send.</returns>
    public (int To, byte[] Proposal, int From)? Send(WalkedGroup[] groups, SimulationRandom random)
    {
        _outgoing.Clear();
        Machine.ListOutgoing(_outgoing);
        if (_outgoing.Count == 0)
        {
            return null;
        }

        var (to, _, newest) = _outgoing[random.Below(_outgoing.Count)];
        var (from, index) = (Array.IndexOf(groups, this), Array.FindIndex(groups, other => other.Id == to));
        var known = random.Chance(150) ? 0 : Known.GetValueOrDefault(index);
        return known >= newest
            ? (from, ReplicatedMachine.PackReceived(to, known), -1)
            : (index, Machine.PackOutgoing(to, known, random.Chance(500) ? 1 : 100_000), from);
    }

    /// <summary>All that lies in the outboxes.</summary>
    /// <param name="groups">All groups.</param>
    /// <returns>By the groups that get them, the proposals.</returns>
    public (int To, byte[] Proposal)[] SendAll(WalkedGroup[] groups)
    {
        _outgoing.Clear();
        Machine.ListOutgoing(_outgoing);
        return [.. _outgoing.Select(waiting => (Array.FindIndex(groups, other => other.Id == waiting.To), Machine.PackOutgoing(waiting.To, 0, 100_000)))];
    }

    /// <summary>Whether nothing is pending here, and everything is received.</summary>
    /// <param name="groups">All groups.</param>
    /// <returns>Whether it is so.</returns>
    public bool IsQuiet(WalkedGroup[] groups)
    {
        _outgoing.Clear();
        Machine.ListOutgoing(_outgoing);
        return !Machine.Pending.Any() && Machine.OpenRounds == 0
            && !_outgoing.Exists(waiting => Known.GetValueOrDefault(Array.FindIndex(groups, other => other.Id == waiting.To)) < waiting.Newest);
    }

    /// <summary>A4: the log gives the same state when it is replayed.</summary>
    public void CheckReplay()
    {
        var twin = NewMachine(Id, retentionMs);
        foreach (var entry in _log)
        {
            twin.Apply(twin.AppliedUpTo.Next, entry, null);
        }

        if (twin.Digest() != Machine.Digest())
        {
            throw new ViolationException("A4", $"{Id}: the log gives another state when it is replayed");
        }
    }

    /// <summary>U6: watchers hear of each item that stays in a list, once, and of no other.</summary>
    public void CheckWatches()
    {
        var twin = NewMachine(Id, retentionMs);
        var written = new List<StateWrite>();
        twin.Writes.Watch();
        foreach (var entry in _log)
        {
            twin.Apply(twin.AppliedUpTo.Next, entry, null);
            written.AddRange(twin.Writes.LastEntry);
        }

        var heard = written.SelectMany(static write => write.Footprint.Items.ToArray()).Where(static item => item.IsWrite)
            .CountBy(static item => item.From).ToDictionary(StringComparer.Ordinal);
        var writer = new WireWriter();
        CommandBatch.WriteReads([ListMachineType.Pack(ListMachineType.Scan, 0)], writer);
        var lists = ListMachineType.ListsOf(CommandBatch.ReadReplies(twin.Read(writer.ToArray()), 1)[0].Outcome!).ToDictionary(static list => list.Key, static list => list.Items.Length, StringComparer.Ordinal);
        foreach (var key in heard.Keys.Union(lists.Keys).Where(key => heard.GetValueOrDefault(key) != lists.GetValueOrDefault(key)))
        {
            throw new ViolationException("U6", $"{Id}.{key} has {lists.GetValueOrDefault(key)} items, and watchers heard of {heard.GetValueOrDefault(key)}");
        }
    }
}
