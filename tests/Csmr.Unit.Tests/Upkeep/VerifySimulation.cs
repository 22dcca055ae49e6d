using System.Buffers;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Verifying;
using Csmr.Services.KeyValue;
using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Upkeep;

/// <summary>
/// Replicas share one log. They lag, restart, and copy each other's snapshots. While all are right, one may execute an entry wrongly.
/// A verifier compares them, gets late answers or none, and may die between two changes of members.
/// </summary>
internal sealed class VerifySimulation
{
    private static readonly KvMachineType Store = new();

    private readonly SimulationRandom _random;
    private readonly int _size;
    private readonly List<(Entry Entry, Entry Wrong)> _log = [];
    private readonly Dictionary<ReplicaId, Replica> _replicas = [];
    private readonly List<(PastRepair Repair, TimeSpan At)> _repairs = [];
    private readonly Dictionary<string, TimeSpan> _removedAt = [];
    private readonly Queue<RepairStep> _steps = [];
    private GroupConfiguration _group;
    private IReadOnlyList<ReplicaId> _suspects = [];
    private Suspicion _logged = Suspicion.None;
    private TimeSpan _now;

    public VerifySimulation(ulong seed)
    {
        _random = new SimulationRandom(seed);
        _size = _random.Chance(500) ? 3 : 5;
        _group =
            GroupConfiguration.Initial([.. Enumerable.Range(0, _size).Select(static i => new Member(new ReplicaId(i), Node: $"n{i}"))]);
        foreach (var member in _group.Members)
        {
            _replicas[member.Id] = new Replica();
        }

        var raise = Entry.Read(Entry.Pack(1, _group.Raised(Levels.Newest, 1)));
        _log.Add((raise, raise));
    }

    public int Removals { get; private set; }

    public int Alarms { get; private set; }

    public int Refusals { get; private set; }

    /// <summary>Incomplete verifications after a difference.</summary>
    public int SilentSuspects { get; private set; }

    public void Run(int steps)
    {
        // Copies alone can overwrite the last right state. No verifier can help then.
        for (var step = 0; step < steps && _replicas.Values.Any(static replica => !replica.IsWrong); step++)
        {
            _now += TimeSpan.FromMinutes(_random.Below(40));
            var replica = Draw();
            switch (_random.Below(100))
            {
                case < 8 when _steps.Count == 0 && _replicas.Values.All(static one => !one.IsWrong):
                    Execute(replica, int.MaxValue);
                    Put();
                    replica.Apply(_log[^1].Wrong);
                    replica.IsWrong = true;
                    break;
                case < 20:
                    Copy(replica, Draw());
                    break;
                case < 22:
                    _steps.Clear();
                    break;
                case < 45:
                    Put();
                    Execute(replica, _random.Below(3));
                    break;
                default:
                    if (!TakeStep() && _random.Chance(400))
                    {
                        Verify(silentPerMille: 150);
                    }

                    break;
            }
        }

        // A repair that was interrupted is finished by the next verification.
        if (_replicas.Values.All(static replica => !replica.IsWrong)
            && _repairs.TrueForAll(one => _group.Members.Count == _size || _now - one.At < RepairPlan.Pause))
        {
            _steps.Clear();
            Verify(silentPerMille: 0);
            while (TakeStep())
            {
            }

            Assert.Equal(_size, _group.Members.Count);
        }
    }

    private Replica Draw() => _replicas.Values.ElementAt(_random.Below(_replicas.Count));

    private void Execute(Replica replica, int entries)
    {
        for (; entries > 0 && replica.Machine.AppliedUpTo.Number < _log.Count; entries--)
        {
            replica.Apply(_log[(int)replica.Machine.AppliedUpTo.Number].Entry);
        }
    }

    private void Copy(Replica target, Replica source)
    {
        var id = _replicas.First(one => one.Value == source).Key;
        if (target == source || source.Machine.Suspicion.GetTrust(id) == Trust.Whole)
        {
            Assert.False(target != source && source.IsKnownWrong, $"K6: {id} is known to be wrong, and gives its state away");
            target.Copy(source);
        }
    }

    /// <summary>The notice of the verification before it comes once more, too late.</summary>
    private void LogVerdict(Verdict verdict)
    {
        var (earlier, found) = (_logged, _logged.After(verdict, new Slot(_log.Count), _replicas.Keys));
        var entry = new Entry(1, [found.Pack(), earlier.Pack()]);
        _log.Add((entry, entry));
        _logged = found;
        var compared = verdict.Compared.Select(digest => (Id: digest.Replica, State: _replicas[digest.Replica])).ToArray();
        var hasRight = Array.Exists(compared, one => !one.State.IsWrong && earlier.GetTrust(one.Id) != Trust.Wrong);
        var hasNewWrong = Array.Exists(compared, one => one.State.IsWrong && earlier.GetTrust(one.Id) != Trust.Wrong);
        foreach (var (id, replica) in compared)
        {
            Execute(replica, int.MaxValue);
            replica.IsKnownWrong |= replica.IsWrong && hasRight;
            Assert.False(!hasNewWrong && found.GetTrust(id) > earlier.GetTrust(id), $"K6: {id} loses its trust without a new difference");
        }
    }

    private void Put() => Append(PackPut("1"u8.ToArray()), PackPut("2"u8.ToArray()));

    private byte[] PackPut(byte[] value) => TransferOperations.Pack("put", Value.Of($"k{_log.Count}"), Value.OfJson(value));

    private void Append(byte[] invocation, byte[] wrong)
    {
        _log.Add((Pack(invocation), Pack(wrong)));

        Entry Pack(byte[] call)
        {
            var batch = new WireWriter();
            CommandBatch.Write([new Command(new RequestId(new SessionId(1, 1), _log.Count, 0), 60_000, _log.Count, false, call)], batch);
            return new Entry(1, [batch.ToArray()]);
        }
    }

    private void Verify(int silentPerMille)
    {
        var call = TransferOperations.Pack(TransferOperations.Verify, Value.Of($"v{_log.Count}"));
        Append(call, call);
        var (digests, proofs) = (new List<ReplicaDigest>(), new List<StateProof>());
        foreach (var (id, replica) in _replicas)
        {
            // A silent replica may still deliver the answer to an earlier verification.
            if (!_random.Chance(silentPerMille))
            {
                Execute(replica, int.MaxValue);
                Assert.Equal($"v{_log.Count - 1}", replica.Machine.TakeVerifications()[^1]);
                var (view, proof) = (replica.Machine.Capture(), replica.Machine.Proof);
                replica.Last = new ReplicaDigest(id, view.Slot, view.ComputeHash().Hash, proof.IsProven);
                proofs.Add(proof);
            }

            digests.AddRange(replica.Last is { } last && (last.Slot.Number == _log.Count || _random.Chance(500)) ? [last] : []);
        }

        var verdict = Verdict.Of([.. _replicas.Keys], new Slot(_log.Count), digests, _suspects);
        RequireSuspects(verdict);
        LogVerdict(verdict);
        proofs.FindAll(_ => verdict.Kind == VerdictKind.Equal).ForEach(static proof => proof.Prove());
        Assert.All(verdict.Wrong, id => Assert.True(_replicas[id].IsWrong, $"K1: {id} is right and outvoted"));
        var plan = RepairPlan.Of(verdict, _group,
            [.. _repairs.Select(one => one.Repair with { Age = _now - one.At }).Reverse().DistinctBy(static one => one.Wrong)]);
        _repairs.AddRange(plan.Begun.Select(repair => (repair, _now)));
        Alarms += verdict.Kind == VerdictKind.Undecided ? 1 : 0;
        Refusals += verdict.Kind == VerdictKind.Outvoted && plan.Begun.Count == 0 ? 1 : 0;
        foreach (var step in plan.Steps)
        {
            _steps.Enqueue(step);
        }
    }

    /// <summary>K5: a wrong replica that was once found to differ stays a suspect.</summary>
    private void RequireSuspects(Verdict verdict)
    {
        foreach (var digest in verdict.Compared.Where(_ => verdict.Kind.IsDifference()))
        {
            _replicas[digest.Replica].HasDiffered = _replicas[digest.Replica].IsWrong;
        }

        _suspects = verdict.Suspects;
        Assert.All(
            _replicas.Where(static one => one.Value.HasDiffered),
            one => Assert.True(_suspects.Contains(one.Key), $"K5: {one.Key} is wrong, has differed, and is no suspect"));
        Assert.Subset(_replicas.Keys.ToHashSet(), _suspects.ToHashSet());
        SilentSuspects += verdict is { Kind: VerdictKind.Incomplete, Suspects: not [] } ? 1 : 0;
    }

    private bool TakeStep()
    {
        if (!_steps.TryDequeue(out var step))
        {
            return false;
        }

        if (step.Removed is { } removed)
        {
            var last = _repairs.FindLast(one => one.Repair.Wrong == removed).At;
            Assert.False(_removedAt.TryGetValue(step.Node, out var before)
                && last - before < RepairPlan.Pause, $"K3: {step.Node} is repaired again");
            (_group, _removedAt[step.Node], Removals) = (_group.Without(removed), last, Removals + 1);
            _replicas.Remove(removed);
            return true;
        }

        Assert.False(_suspects.Any(_replicas.ContainsKey), "K2: a replica is added while a wrong one is a member");
        var (added, source) = (new Replica(), Draw());
        _replicas[new ReplicaId(_group.NextId)] = added;
        _group = _group.With(step.Node, isWitness: false);
        if (_random.Chance(800))
        {
            Copy(added, source);
        }

        Assert.InRange(_group.Members.Count, 1, _size);
        return true;
    }

    private sealed class Replica
    {
        public ReplicatedMachine Machine { get; } = new(Store, MachineSettings.Defaults(Store.Definition));

        public bool IsWrong { get; set; }

        /// <summary>Whether it has been wrong since a verification that compared it and found a difference.</summary>
        public bool HasDiffered { get; set; }

        /// <summary>Whether it has been wrong since a verification that compared it with a right one.</summary>
        public bool IsKnownWrong { get; set; }

        public ReplicaDigest? Last { get; set; }

        public void Apply(Entry entry) => Machine.Apply(Machine.AppliedUpTo.Next, entry, replies: null);

        /// <summary>A copy of itself is a restart.</summary>
        public void Copy(Replica source)
        {
            if (source.Machine.AppliedUpTo >= Machine.AppliedUpTo)
            {
                var snapshot = new ArrayBufferWriter<byte>();
                source.Machine.Capture().Write(snapshot);
                Machine.Restore(snapshot.WrittenMemory);
                (IsWrong, HasDiffered, IsKnownWrong) = (source.IsWrong, HasDiffered && source.IsWrong, IsKnownWrong && source.IsWrong);
            }
        }
    }
}
