using Csmr.Machines;
using Csmr.Machines.Maps;

namespace Csmr.Replication.Machine;

/// <summary>About the memory that a replica's state takes, in bytes. It is no replicated state, and no answer may depend on it.</summary>
/// <param name="Rows">The rows of maps that have changed since the last head. Before the first one, these are all rows.</param>
/// <param name="Data">What a machine of the platform has beside these rows, such as leases.</param>
/// <param name="KeptAnswers">The answers for idempotency keys and for the sessions of clients, unless they are among the rows.</param>
/// <param name="OpenAnswers">The answers that gateways have not acknowledged yet.</param>
/// <param name="PendingCalls">Atomic calls that have not ended, and the commands that wait for them.</param>
public readonly record struct MemoryUsage(long Rows, long Data, long KeptAnswers, long OpenAnswers, long PendingCalls)
{
    private const int SweptBytesMin = 64 << 10;
    private const int SweptRowsMin = 1000;
    private const int SweepPauseMs = 5000;

    /// <summary>About the size of the largest value or entity.</summary>
    public long LargestRow { get; init; }

    /// <summary>The part of <see cref="Rows"/> that has idempotency keys. If it cannot move to disk, it counts as kept answers.</summary>
    public long RowsOfKeys { get; init; }

    /// <summary>Measures a replica. It only adds up counters.</summary>
    public static MemoryUsage Of(ReplicatedMachine machine)
    {
        var (executor, sessions) = (machine.Executor, machine.Sessions);

        // Restored requests count as data: a restore that they do not fit fails, and one that is done leaves room for new keys.
        var keys = sessions.SingleBytes;
        var restored = sessions.Restored.Rows.HeldBytes;
        var usage = new MemoryUsage(0, 0, sessions.CallerBytes, sessions.GatewayBytes, machine.PendingBytes);
        usage = sessions.AreStored
            ? usage with { Rows = keys + restored, RowsOfKeys = keys }
            : usage with { Data = restored, KeptAnswers = usage.KeptAnswers + keys };
        foreach (var (_, one) in executor.Locations.Machines)
        {
            usage = usage.Add(one);
        }

        return executor.Transfer.StagedMachines.Aggregate(usage, static (sum, one) => sum.Add(one));
    }

    /// <summary>
    /// Finds the time at which an empty entry would free memory; <see cref="long.MaxValue"/> if it is not worth one. Only an entry drops
    /// the answers that have expired, and a group that refuses all calls gets none.
    /// </summary>
    public static long FindSweepTime(ReplicatedMachine machine) =>
        machine.Sessions is { RowCount: < SweptRowsMin } few && few.CallerBytes + few.GatewayBytes < SweptBytesMin
            ? long.MaxValue
            : Math.Max(machine.Sessions.FirstExpiryMs, machine.TimeMs + SweepPauseMs);

    private MemoryUsage Add(IStateMachine? machine) => this with
    {
        Rows = Rows + ((machine as IStoredStateMachine)?.ChangedBytes ?? 0),
        Data = Data + ((machine as ISizedStateMachine)?.DataBytes ?? 0),
        LargestRow = Math.Max(LargestRow, (machine as ISizedStateMachine)?.LargestRowBytes ?? 0),
    };
}
