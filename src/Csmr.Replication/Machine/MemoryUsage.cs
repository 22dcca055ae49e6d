using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Machines.Messages;

namespace Csmr.Replication.Machine;

/// <summary>About the memory that a replica's state takes, in bytes. It is no replicated state, and no answer may depend on it.</summary>
/// <param name="Rows">The rows of maps that have changed since the last head. Before the first one, these are all rows.</param>
/// <param name="Data">What a machine of the platform has beside rows and messages: jobs, leases, expiry times, later calls.</param>
/// <param name="Messages">The messages in outboxes.</param>
/// <param name="KeptAnswers">The answers for idempotency keys and for the sessions of clients.</param>
/// <param name="OpenAnswers">The answers that gateways have not acknowledged yet.</param>
/// <param name="PendingCalls">Atomic calls that have not ended, and the commands that wait for them.</param>
public readonly record struct MemoryUsage(long Rows, long Data, long Messages, long KeptAnswers, long OpenAnswers, long PendingCalls)
{
    private const int SweptBytesMin = 64 << 10;
    private const int SweepPauseMs = 5000;

    /// <summary>About the size of the largest value or entity.</summary>
    public long LargestRow { get; init; }

    /// <summary>Measures a replica. It only adds up counters.</summary>
    public static MemoryUsage Of(ReplicatedMachine machine)
    {
        var (executor, sessions) = (machine.Executor, machine.Sessions);

        // Restored requests count as data: a restore that they do not fit fails, and one that is done leaves room for new keys.
        var usage = new MemoryUsage(0, sessions.Restored.Bytes, 0, sessions.CallerBytes, sessions.GatewayBytes, machine.PendingBytes);
        usage = usage.Add(executor.OwnMachine).Add(executor.Transfer.StagedMachine);
        return executor.Locations.IsEmpty ? usage : executor.Locations.ReceivedMachines.Aggregate(usage, static (sum, one) => sum.Add(one));
    }

    /// <summary>
    /// Finds the time at which an empty entry would free memory; <see cref="long.MaxValue"/> if it is not worth one. Only an entry drops
    /// the answers that have expired, and a group that refuses all calls gets none.
    /// </summary>
    public static long FindSweepTime(ReplicatedMachine machine) =>
        machine.Sessions.CallerBytes + machine.Sessions.GatewayBytes + machine.Sessions.Restored.Bytes < SweptBytesMin
            ? long.MaxValue
            : Math.Max(Math.Min(machine.Sessions.FirstExpiryMs, machine.Sessions.Restored.ShrinksAtMs), machine.TimeMs + SweepPauseMs);

    private MemoryUsage Add(IStateMachine? machine) => this with
    {
        Rows = Rows + ((machine as IStoredStateMachine)?.ChangedBytes ?? 0),
        Data = Data + ((machine as ISizedStateMachine)?.DataBytes ?? 0),
        Messages = Messages + ((machine as IMessageSender)?.Outbox.HeldBytes ?? 0),
        LargestRow = Math.Max(LargestRow, (machine as ISizedStateMachine)?.LargestRowBytes ?? 0),
    };
}
