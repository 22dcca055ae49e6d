using Csmr.Replication.Seeds;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Seeds;

/// <summary>
/// Runs 1, 3 or 5 <see cref="SeedNode"/>s and two servers that write, with simulated disks, networks and clocks. After a time of faults,
/// all seeds must vote again by themselves. One number decides the whole run.
/// </summary>
public sealed class SeedSimulation
{
    /// <summary>The engine's name, for planted defects and replays.</summary>
    public const string Engine = "membership";

    private const int FaultsMs = 30_000;
    private const int HealMs = 120_000;
    private const int SnapshotSlots = 12;

    private readonly PriorityQueue<Action, (long AtMs, long Order)> _events = new();
    private readonly SimulatedSeed[] _seeds;
    private readonly Dictionary<SimulatedSeed, SimulatedSeedDisk> _unmounted = [];
    private readonly Dictionary<SimulatedSeed, SimulatedSeedDisk> _backups = [];
    private readonly WireWriter _writer = new();
    private readonly bool _keepsMajority;
    private readonly int _lossPerMille;
    private readonly int _tailPerMille;
    private long _order;
    private int _disks;
    private long _answers;
    private ulong _trace;
    private long _diskFaultAtMs;
    private long _wholeAtMs = -1;

    private SeedSimulation(ulong seed)
    {
        Random = new SimulationRandom(seed);
        var count = Random.Below(16) switch { 0 => 1, < 12 => 3, _ => 5 };
        string[] names = [.. Enumerable.Range(1, count).Select(static number => $"n{number}")];
        (_keepsMajority, _lossPerMille, _tailPerMille) = (count > 1 && Random.Chance(400), Random.Below(3) * 50, Random.Below(4) * 100);
        Oracle = new SeedOracle(names.Length, _keepsMajority);
        var options = new SeedOptions("test", "", names) { SnapshotSlots = SnapshotSlots, RetainedBytes = 0, MarkTicks = 50 };
        _seeds = Array.ConvertAll(names, name => new SimulatedSeed(this, options with { Name = name, GiveUpTicks = 80 }));
    }

    internal SimulationRandom Random { get; }

    internal SeedOracle Oracle { get; }

    internal List<string> Log { get; } = [];

    internal long NowMs { get; private set; }

    internal bool IsHealed => NowMs >= FaultsMs;

    // A request that was sent after the last fault of a disk has found that all seeds vote.
    private bool IsWhole => _wholeAtMs > _diskFaultAtMs && Array.TrueForAll(_seeds, static seed => seed.Node is { IsVoting: true })
        && !Array.Exists(_seeds, static seed => seed.Disk.IsOlderCopy);

    internal SimulatedSeed this[string name] => _seeds[name[1] - '1'];

    /// <summary>Runs the simulation.</summary>
    /// <param name="seed">The number that decides the run.</param>
    /// <param name="log">Receives the lines that the seeds have logged.</param>
    /// <returns>The outcome.</returns>
    public static RunOutcome Run(ulong seed, Action<string>? log = null)
    {
        var simulation = new SeedSimulation(seed);
        Violation? violation = null;
        try
        {
            simulation.Run();
        }
        catch (Exception cause)
        {
            violation = Violation.Of(cause, simulation._order);
        }

        simulation.Log.ForEach(line => log?.Invoke(line));
        return new RunOutcome(Engine, seed, violation, simulation._trace, simulation._order, simulation._answers, simulation.NowMs * 1000);
    }

    internal void Later(long delayMs, Action action) => _events.Enqueue(action, (NowMs + delayMs, ++_order));

    internal SimulatedSeedDisk MakeDisk() => new($"disk-{++_disks}");

    internal long DrawDiskMs() => Random.HeavyTailed(8, IsHealed ? 0 : _tailPerMille, 2000);

    /// <summary>Carries a message as bytes to the process that runs when it arrives. It may be lost or late.</summary>
    internal void Carry<T>(SimulatedSeed? from, SimulatedSeed to, T message, Action<SeedNode, T> receive)
        where T : SeedMessage
    {
        if (!IsHealed && (from?.CutUntilMs > NowMs || to.CutUntilMs > NowMs || Random.Chance(_lossPerMille)))
        {
            return;
        }

        var arrived = Repack(message);
        Later(Random.HeavyTailed(4, IsHealed ? 0 : _tailPerMille, 10_000), () =>
        {
            if (to.Node is { } node)
            {
                to.Later(0, () => receive(node, arrived));
            }
        });
    }

    private T Repack<T>(T message)
        where T : SeedMessage
    {
        _writer.Clear();
        SeedCodec.Write(message, _writer);
        var reader = new WireReader(_writer.ToArray());
        _trace = Digests.Add(_trace, (ulong)(NowMs + _writer.Length));
        return (T)SeedCodec.Read(ref reader);
    }

    private void Run()
    {
        Array.ForEach(_seeds, seed => Later(Random.Below(500), seed.Start));
        Later(Random.Below(1000), Harm);
        Call(new TableRequest(0, null));
        Call(new TableRequest(0, null));
        while (_wholeAtMs < FaultsMs || !IsWhole)
        {
            _events.TryDequeue(out var next, out var at);
            NowMs = at.AtMs;
            if (NowMs > FaultsMs + HealMs)
            {
                throw new ViolationException("Y4", $"the seeds have not healed:\n{string.Join('\n', _seeds.AsEnumerable())}");
            }

            next!();
        }

        foreach (var seed in _seeds)
        {
            var (records, snapshots) = (seed.Disk.Journal.Recover().Length, seed.Disk.Snapshots.Count);
            SeedOracle.Require(
                records < 20 * SnapshotSlots && snapshots < 10, "Y4", $"a disk keeps {records} records and {snapshots} snapshots");
        }
    }

    /// <summary>A server reads, and then writes the next version. It sends the same request to one seed after the other.</summary>
    private void Call(TableRequest request)
    {
        var (seed, sentAtMs, before, isOver) = (_seeds[Random.Below(_seeds.Length)], NowMs, Oracle.Versions.ToDictionary(), false);
        Later(300, () => GoOn(request));
        Carry(from: null, seed, request, (node, arrived) => node.Serve(arrived, reply =>
        {
            if (Repack(reply) is not TableAnswer answer)
            {
                Later(20, () => GoOn(request));
                return;
            }

            Oracle.OnAnswer(request, before, answer);
            (_answers, _wholeAtMs) = (_answers + 1, answer.IsDone && answer.Voting.Count == _seeds.Length ? sentAtMs : _wholeAtMs);
            var id = Random.Next();
            var write = new WriteRow(id, answer.Version, answer.Version == 0, new MemberRow("silo", 3, $"{id}", "", 0, []));

            // After a lost answer, the server sends the request again.
            var next = Random.Chance(100) ? request : new TableRequest(answer.Table, request.Command is null ? write : null);
            Later(Random.Below(100), () => GoOn(next));
        }));

        void GoOn(TableRequest next)
        {
            if (!isOver)
            {
                isOver = true;
                Call(next);
            }
        }
    }

    private void Harm()
    {
        if (IsHealed)
        {
            return;
        }

        var (seed, forMs) = (_seeds[Random.Below(_seeds.Length)], Math.Min(Random.HeavyTailed(300, 600, 12_000), FaultsMs - NowMs));
        switch (Random.Below(8))
        {
            case 0:
                seed.PausedUntilMs = NowMs + forMs;
                break;
            case 1:
                seed.CutUntilMs = NowMs + forMs;
                break;
            case var kind:
                var mayLose = !_keepsMajority || IsWhole;
                seed.Crash();
                if (kind > 3 && mayLose)
                {
                    HarmDisk(seed);
                }
                else if (_keepsMajority && !seed.Disk.IsOlderCopy)
                {
                    _backups[seed] = seed.Disk.Copy();
                }

                Later(forMs, seed.Start);
                break;
        }

        Later(Random.HeavyTailed(600, 450, 10_000), Harm);
    }

    private void HarmDisk(SimulatedSeed seed)
    {
        _diskFaultAtMs = NowMs;
        if (_backups.Remove(seed, out var backup) && backup.Disk == seed.Disk.Disk
            && Array.TrueForAll(_seeds, other => other == seed || other.Disk.Recognises(backup)))
        {
            seed.Disk = backup;
        }
        else if (Random.Chance(150))
        {
            seed.Disk.Snapshots.Clear();
        }
        else
        {
            // A disk that was not mounted may come back later, with all that it had.
            (seed.Disk, _unmounted[seed]) = (Random.Chance(400) && _unmounted.TryGetValue(seed, out var old) ? old : MakeDisk(), seed.Disk);
        }
    }
}
