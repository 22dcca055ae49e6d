namespace Csmr.Replication.Seeds;

/// <summary>The state machine of the seeds: the membership table of Orleans.</summary>
internal sealed class MembersMachine
{
    /// <summary>The number of writes whose retries are recognised. An older retry is refused like a conflict.</summary>
    public const int RememberedWrites = 256;

    private readonly SortedDictionary<string, MemberRow> _rows = new(StringComparer.Ordinal);
    private readonly Queue<ulong> _writes = [];

    public long Version { get; private set; }

    public IReadOnlyCollection<MemberRow> Rows => _rows.Values;

    public static MembersMachine Read(ref WireReader reader)
    {
        var machine = new MembersMachine { Version = reader.Number() };
        foreach (var row in MemberRow.ReadAll(ref reader))
        {
            machine._rows[row.Silo] = row;
        }

        for (var left = reader.Count(sizeof(ulong)); left > 0; left--)
        {
            machine._writes.Enqueue(reader.UInt64());
        }

        return machine;
    }

    public void Write(WireWriter writer)
    {
        writer.VarUInt((ulong)Version);
        MemberRow.WriteAll(Rows, writer);
        writer.VarUInt((uint)_writes.Count);
        foreach (var id in _writes)
        {
            writer.UInt64(id);
        }
    }

    /// <summary>Executes a command.</summary>
    /// <param name="command">The command.</param>
    /// <param name="nowMs">The wall clock of the leader that has proposed it.</param>
    /// <returns>False if a write is refused.</returns>
    public bool Apply(MembersCommand command, long nowMs)
    {
        var isDone = true;
        switch (command)
        {
            case WriteRow write:
                isDone = _writes.Contains(write.Id) || TryWrite(write, nowMs);
                break;
            case SignOfLife sign when _rows.TryGetValue(sign.Silo, out var row):
                _rows[sign.Silo] = row with { AliveMs = nowMs };
                break;
            case ForgetDead forget:
                Array.ForEach([.. Rows.Where(row => row.Status == MemberRow.Dead && row.NewestMs < forget.BeforeMs)], Remove);
                break;
            case ForgetAll:
                _rows.Clear();
                Version++;
                break;
            default:
                break;
        }

        // If a clock was ahead, a dead silo would look alive until that time, and no other silo could join.
        foreach (var row in Rows.Where(row => row.NewestMs > nowMs).ToArray())
        {
            _rows[row.Silo] = row.NotAfter(nowMs);
        }

        return isDone;
    }

    private void Remove(MemberRow row) => _rows.Remove(row.Silo);

    private bool TryWrite(WriteRow write, long nowMs)
    {
        var old = _rows.GetValueOrDefault(write.Row.Silo);
        if (write.Version != Version || write.IsNew != (old is null))
        {
            return false;
        }

        // The vote of another silo is no sign of life.
        var aliveMs = old?.Status == write.Row.Status ? old.AliveMs : nowMs;
        _rows[write.Row.Silo] = write.Row with { StartMs = old?.StartMs ?? nowMs, AliveMs = aliveMs };
        Version++;
        _writes.Enqueue(write.Id);
        if (_writes.Count > RememberedWrites)
        {
            _writes.Dequeue();
        }

        return true;
    }
}
