using Csmr.Replication.Lanes;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Lanes;

/// <summary>Simulated replicas with lanes, and the network between them.</summary>
internal sealed class LaneGroup
{
    private const int TickMs = 10;

    private readonly PriorityQueue<(ReplicaId From, ReplicaId To, byte[] Bytes), (long AtMs, long Number)> _network = new();
    private readonly Member[] _members;
    private long _nowMs = 1_000_000;
    private long _sent;

    public LaneGroup(ulong seed, int replicas, int lanes, int witnesses = 0, bool readsJournal = false)
    {
        ReadsJournal = readsJournal;
        (Random, Lanes, Oracle) = (new SimulationRandom(seed), lanes, new LaneOracle(() => _nowMs));
        _members = [.. Enumerable.Range(0, replicas).Select(i => new Member(new ReplicaId(i), i >= replicas - witnesses, Node: $"n{i}"))];
        Array.ForEach(_members, member => Add(member.Id, member.IsWitness, ticket: null));
    }

    public SimulationRandom Random { get; }

    public int Lanes { get; }

    public bool ReadsJournal { get; }

    public LaneOracle Oracle { get; }

    public List<LaneReplica> Replicas { get; } = [];

    public HostTime Now => new(_nowMs, _nowMs);

    public Func<ReplicaId, ReplicaId, Message, bool> Loses { get; set; } = static (_, _, _) => false;

    /// <summary>Whether messages are also doubled, and overtake each other.</summary>
    public bool IsRough { get; set; }

    /// <summary>The replica that serves in the highest ballot; null if none does.</summary>
    public LaneReplica? Leader =>
        Replicas.Where(static one => one.Node is { Status.IsServing: true }).MaxBy(static one => one.Node!.Status.Promised);

    /// <summary>The leaders of the lanes, as the first one knows them.</summary>
    public LaneReplica[] LaneLeaders =>
        [.. Leader?.Node!.Lanes.Select(static lane => lane.Leader).OfType<ReplicaId>().Select(id => Replicas[id.Ordinal]) ?? []];

    public void Add(ReplicaId id, bool isWitness, JoinTicket? ticket)
    {
        Replicas.Add(new LaneReplica(this, new NodeOptions
        {
            Cluster = "test",
            Group = new GroupId("log"),
            Self = id,
            IsWitness = isWitness,
            Members = _members,
            JoinTicket = ticket,
            Incarnation = Random.Next(),
            Seed = 0,
            RetainedBytesMax = 300 * Lanes,
            ReadsJournal = ReadsJournal,
            ExecutionLagSlotsMax = 16,
            LearnerLagSlotsMax = 8,
            ChosenHintSlots = 8,
        }));
        Replicas[^1].Start();
    }

    public void Send(ReplicaId from, Envelope envelope)
    {
        for (var copies = IsRough && Random.Chance(20) ? 2 : 1; copies > 0 && !Loses(from, envelope.To, envelope.Message); copies--)
        {
            var delayMs = IsRough ? Random.HeavyTailed(3, 100, 150) : 1;
            _network.Enqueue((from, envelope.To, MessageCodec.Pack(envelope.Message)), (_nowMs + delayMs, _sent++));
        }
    }

    public long Propose(LaneReplica replica)
    {
        var token = Oracle.Begin();
        replica.Step(node => node.Propose(token, BitConverter.GetBytes(token), Now));
        return token;
    }

    public long Read(LaneReplica replica)
    {
        var token = Oracle.Begin();
        replica.Step(node => node.Read(token));
        return token;
    }

    /// <summary>Has the leader propose a change. Returns its token; null if it is refused.</summary>
    public long? Change(Func<GroupConfiguration, GroupConfiguration> change)
    {
        var (token, reason) = (Oracle.Begin(), (string?)"no leader");
        Leader?.Step(node => reason = node.Change(token, change(node.Configuration), Now));
        return reason is null ? token : null;
    }

    public void Tick(int count = 1)
    {
        for (var i = 0; i < count; i++)
        {
            Replicas.ForEach(static replica => replica.Tick());
            Pass(TickMs);
        }
    }

    /// <summary>Lets time pass without a tick.</summary>
    public void Pass(int milliseconds)
    {
        for (var end = _nowMs + milliseconds; _nowMs < end; _nowMs++)
        {
            while (_network.TryPeek(out var next, out var due) && due.AtMs <= _nowMs)
            {
                _network.Dequeue();
                if (Replicas[next.To.Ordinal] is { MissedTicks: 0 } receiver)
                {
                    receiver.Receive(next.From, MessageCodec.Read(next.Bytes));
                }
            }

            Replicas.ForEach(static replica => replica.Work());
        }
    }

    public void TickUntil(Func<bool> condition, string what)
    {
        for (var ticks = 0; !condition(); ticks++)
        {
            if (ticks == 1_000)
            {
                Assert.Fail($"this did not happen: {what}\n{Describe()}");
            }

            Tick();
        }
    }

    public bool IsSpread(int leaders) =>
        LaneLeaders.CountBy(static one => one).Select(static one => one.Value).ToArray() is var counts
        && (counts.Length, counts.Sum()) == (leaders, Lanes) && counts.Max() - counts.Min() <= 1;

    public void TickUntilSpread(int leaders) => TickUntil(() => IsSpread(leaders), $"O5: {leaders} replicas share the lanes");

    /// <summary>Repeats a call, as a client does, until it is answered.</summary>
    public void TickUntilAnswered(Func<LaneReplica, long> call)
    {
        var (tokens, ticks) = (new List<long>(), 0);
        TickUntil(
            () =>
            {
                var isAnswered = tokens.Exists(Oracle.Answered.Contains);
                if (!isAnswered && ticks++ % 20 == 0 && LaneLeaders is { Length: > 0 } leaders)
                {
                    tokens.Add(call(leaders[Random.Below(leaders.Length)]));
                }

                return isAnswered;
            },
            "a call is answered");
    }

    public static int? FindLane(Message message) => (message as LaneMessage)?.Lane;

    public string Describe() => string.Concat(
        Replicas.Select(static one => $"{one.Id} has executed {one.Applied}:\n  {string.Join("\n  ", one.Node?.Lanes ?? [])}\n"));
}
