using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Replication.Verifying;
using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Troubles;

/// <summary>Groups whose leaders tick, and the slow ways between them. A group may be down, doubted, or apart from another one.</summary>
internal sealed class TroubledGroups
{
    /// <summary>The ticks after which a call is overdue.</summary>
    public const int LimitTicks = 30;

    public const int TickMs = 100;
    public const long RetentionMs = 100_000_000;

    private readonly SimulationRandom _random;
    private readonly OverdueTimer[] _timers;
    private readonly ReplicaId[] _leaders;
    private readonly PriorityQueue<(int To, Action Arrive), (long At, long Number)> _flights = new();
    private readonly List<byte[]> _replies = [];

    // Copies from snapshots make a run several times slower.
    private readonly bool _hasCopies;
    private long _sent;

    public TroubledGroups(int count, SimulationRandom random)
    {
        (_random, _hasCopies) = (random, random.Chance(80));
        All = [.. Enumerable.Range(0, count).Select(MakeGroup)];
        _timers = Array.ConvertAll(All, static _ => new OverdueTimer(LimitTicks));
        _leaders = new ReplicaId[count];
    }

    public WalkedGroup[] All { get; }

    public long Now { get; private set; }

    public long TimeMs => 1_000_000 + (Now * TickMs);

    /// <summary>Orders the beginnings and ends of calls within a tick.</summary>
    public long Events { get; private set; }

    public HashSet<int> Down { get; } = [];

    /// <summary>Groups that get no messages of each other.</summary>
    public int[] Apart { get; set; } = [];

    /// <summary>Whether leaders call everything overdue now and then, and some messages are very late. That must be safe too.</summary>
    public bool IsWild { get; set; }

    /// <summary>Called after each entry, with its group.</summary>
    public Action<int> Applied { get; set; } = static _ => { };

    public bool IsQuiet => Array.TrueForAll(All, group => group.IsQuiet(All));

    public int IndexOf(GroupId id) => Array.FindIndex(All, group => group.Id == id);

    /// <summary>Whether some groups all run, and reach each other.</summary>
    public bool AreWell(IReadOnlyCollection<int> groups) =>
        !Down.Overlaps(groups) && groups.Intersect(Apart).Count() < 2 && (groups.Count < 2 || !groups.Any(IsDoubted));

    /// <summary>K6: such a group answers its own calls. It sends no messages, and takes none.</summary>
    public bool IsDoubted(int group) => GetLeaderTrust(group) == Trust.Doubted;

    /// <summary>Puts a verdict about the leader into the log of its group.</summary>
    public void SuspectLeader(int group, Trust trust) =>
        Apply(group, new Suspicion(All[group].Machine.AppliedUpTo, [(_leaders[group], trust)]).Pack());

    /// <summary>Has something happen at a group after a while, unless the group is down then.</summary>
    public void Send(int to, Action arrive)
    {
        if (Down.Contains(to))
        {
            return;
        }

        var delay = IsWild && _random.Chance(150) ? _random.Between(4, 25) : _random.Between(0, 2);
        _flights.Enqueue((to, arrive), (Now + delay, _sent++));
    }

    /// <summary>Makes a proposal the next entry of a group, and returns the reply.</summary>
    public byte[] Apply(int group, byte[] proposal)
    {
        All[group].Apply(new Entry(TimeMs, [proposal]), _replies, isCopied: _hasCopies && _random.Chance(100));
        var reply = _replies[0];
        Applied(group);
        return reply;
    }

    public CommandReply Read(int group, byte[] invocation)
    {
        var writer = new WireWriter();
        CommandBatch.WriteReads([invocation], writer);
        return CommandBatch.ReadReplies(All[group].Machine.Read(writer.ToArray()), 1)[0];
    }

    /// <summary>An empty group takes the place of one.</summary>
    public void Replace(int group) => All[group] = MakeGroup(group);

    public void Tick()
    {
        Now++;
        foreach (var group in Enumerable.Range(0, All.Length).Except(Down))
        {
            Lead(group);
        }

        while (_flights.TryPeek(out var flight, out var due) && due.At <= Now)
        {
            _flights.Dequeue();
            Events++;
            if (!Down.Contains(flight.To))
            {
                flight.Arrive();
            }
        }

        Events++;
    }

    private WalkedGroup MakeGroup(int index)
    {
        var group = new WalkedGroup(ListRequests.IdOf(index), RetentionMs);
        group.Apply(Entry.Read(Entry.Pack(TimeMs, MulticastWalk.Raised)), _replies, isCopied: false);
        return group;
    }

    private Trust GetLeaderTrust(int group) => All[group].Machine.Suspicion.GetTrust(_leaders[group]);

    // The next leader knows only what the log says.
    private void FailOver(int group)
    {
        _leaders[group] = new ReplicaId(_leaders[group].Ordinal + 1);
        _timers[group] = new OverdueTimer(LimitTicks);
        All[group].Known.Clear();
    }

    private void Lead(int from)
    {
        if (GetLeaderTrust(from) == Trust.Wrong)
        {
            FailOver(from);
        }

        var group = All[from];
        var notice = _timers[from].Tick(group.Machine.FindOldestWaitMs(), group.Machine.TimeMs);
        if ((IsWild && _random.Chance(80) ? new CallsOverdue(TimeMs) : notice) is { } overdue)
        {
            Apply(from, overdue.Pack());
        }

        var outgoing = new List<(GroupId To, long Oldest, long Newest)>();
        group.Machine.ListOutgoing(outgoing);
        foreach (var (id, _, newest) in outgoing.Where(_ => _random.Chance(IsWild ? 250 : 700)))
        {
            var to = IndexOf(id);
            var known = group.Known.GetValueOrDefault(to);
            if (known >= newest && !IsDoubted(from))
            {
                Apply(from, ReplicatedMachine.PackReceived(id, known));
            }
            else if (AreWell([from, to]))
            {
                var batch = group.Machine.PackOutgoing(id, known, int.MaxValue);
                Send(to, () => group.Known[to] = ReplicatedMachine.ReadReceived(Apply(to, batch)));
            }
        }
    }
}
