using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Seeds;

namespace Csmr.TestKit.Seeds;

/// <summary>The host of one simulated seed, over all its processes and disks.</summary>
internal sealed class SimulatedSeed(SeedSimulation world, SeedOptions options) : ISeedHost
{
    private int _life;
    private long _flushedAtMs;

    public string Name => options.Name;

    /// <summary>The node of the running process; null while the seed is down.</summary>
    public SeedNode? Node { get; private set; }

    public SimulatedSeedDisk Disk { get; set; } = world.MakeDisk();

    /// <summary>The seed stands still until this time.</summary>
    public long PausedUntilMs { get; set; }

    /// <summary>The network loses all messages of the seed until this time.</summary>
    public long CutUntilMs { get; set; }

    public HostTime Now => new(1_700_000_000_000 + world.NowMs, world.NowMs + 1);

    public IDiskHistory History => Disk;

    public void Start()
    {
        if (Node is null)
        {
            Disk.Open(Draw());
            Node = new SeedNode(options, this, Disk.Journal.Recover(), Disk.Snapshots.Values.LastOrDefault());
            Tick();
        }
    }

    public void Crash()
    {
        (Node, _life) = (null, _life + 1);
        Disk.Journal.Flush((int)world.Random.Between(Disk.Journal.DurableCount, Disk.Journal.Count));
        Disk.Journal.Crash();
    }

    /// <summary>Runs a step later, unless this process has ended by then.</summary>
    public void Later(long delayMs, Action step)
    {
        var life = _life;
        world.Later(delayMs, () =>
        {
            if (life == _life && PausedUntilMs > world.NowMs)
            {
                Later(PausedUntilMs - world.NowMs, step);
            }
            else if (life == _life)
            {
                step();
            }
        });
    }

    public ulong Draw() => world.Random.Next();

    public void Clear(Action done) => Later(world.DrawDiskMs(), () =>
    {
        Disk = world.MakeDisk();
        Disk.Open(Draw());
        Later(world.DrawDiskMs(), done);
    });

    public void Append(IReadOnlyList<JournalRecord> records, Action durable)
    {
        var journal = Disk.Journal;
        journal.Append([.. records], journal.Count + records.Count);
        var count = journal.Count;
        _flushedAtMs = Math.Max(_flushedAtMs, world.NowMs + world.DrawDiskMs());
        Later(_flushedAtMs - world.NowMs, () =>
        {
            journal.Flush(count);
            durable();
        });
    }

    public void Save(Slot slot, byte[] snapshot, Action<bool> done)
    {
        var (disk, isSaved) = (Disk, world.IsHealed || !world.Random.Chance(50));
        Later(world.DrawDiskMs(), () =>
        {
            if (isSaved)
            {
                disk.Snapshots[slot] = snapshot;
            }

            done(isSaved);
        });
    }

    public void DeleteSnapshots(Slot below)
    {
        foreach (var slot in Disk.Snapshots.Keys.Where(slot => slot < below).ToArray())
        {
            Disk.Snapshots.Remove(slot);
        }
    }

    public void Send(string seed, PeerMessage message)
    {
        world.Oracle.OnSent(this, message);
        world.Carry(this, world[seed], message, (node, arrived) => node.Receive(Name, arrived));
    }

    public void Ask(string seed, ReportRequest request, Action<SeedReport> answered)
    {
        var (other, life) = (world[seed], _life);
        world.Carry(this, other, request, (node, arrived) =>
        {
            var report = node.Report(arrived);
            world.Oracle.OnReport(report);
            world.Carry(other, this, report, (_, answer) => (life == _life ? answered : null)?.Invoke(answer));
        });
    }

    public void Log(string text, bool isWarning) => world.Log.Add($"{world.NowMs} ms: {text}");

    public override string ToString() => Node?.Report(new ReportRequest("")).Replica is { } replica
        ? $"{Name}: replica {replica.Id} of table {replica.Table:x}, leads {Node.IsLeading}, votes {Node.IsVoting}, configuration "
            + $"{replica.Configuration.Number}: {string.Join(", ", replica.Configuration.Members.Select(Describe))}"
        : $"{Name}: {Node?.Stage.ToString() ?? "down"}";

    private static string Describe(Member member) => $"{member.Id} {member.Node[..2]}{(member.IsLearner ? " (learner)" : "")}";

    private void Tick() => Later(world.Random.Between(45, 55), () =>
    {
        Node!.Tick();
        Tick();
    });
}
