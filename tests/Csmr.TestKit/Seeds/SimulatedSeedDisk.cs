using Csmr.Replication.Ports;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Seeds;

/// <summary>The directory of a simulated seed: journal, snapshots and marks.</summary>
internal sealed class SimulatedSeedDisk(string number) : IDiskHistory
{
    private readonly List<DiskMark> _past = [];
    private readonly Dictionary<string, string> _others = new(StringComparer.Ordinal);

    public SimulatedJournal Journal { get; } = new();

    public SortedDictionary<Slot, byte[]> Snapshots { get; } = [];

    public bool IsOlderCopy { get; private init; }

    public string Disk => number;

    public IReadOnlyList<DiskMark> Past => _past;

    public IReadOnlyDictionary<string, string> Others => _others;

    public void Open(ulong draw) => _past.Add(new DiskMark(_past.Count + 1, draw, 0));

    public void Renew() => _past[^1] = _past[^1] with { Renewal = _past[^1].Renewal + 1 };

    public void Remember(string disk, IReadOnlyList<DiskMark> past)
    {
        if (past.Count > 0 && (DiskMark.TryParse(_others.GetValueOrDefault(disk)) is not { } known || DiskMark.IsKnown(past, known)))
        {
            _others[disk] = past[^1].ToString();
        }
    }

    public void Accept(DiskMark mark) => throw new NotSupportedException("A seed never uses an older copy.");

    /// <summary>Whether this disk remembers a state that a copy of another one lacks.</summary>
    public bool Recognises(SimulatedSeedDisk copy) =>
        DiskMark.TryParse(_others.GetValueOrDefault(copy.Disk)) is { } mark && !DiskMark.IsKnown(copy.Past, mark);

    /// <summary>A backup, taken while the seed is down.</summary>
    public SimulatedSeedDisk Copy()
    {
        var copy = new SimulatedSeedDisk(number) { IsOlderCopy = true };
        copy.Journal.Reset(Journal.Recover());
        copy._past.AddRange(_past);
        foreach (var (slot, snapshot) in Snapshots)
        {
            copy.Snapshots[slot] = snapshot;
        }

        return copy;
    }
}
