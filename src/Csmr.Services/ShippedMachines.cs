using Csmr.Services.Counter;
using Csmr.Services.KeyValue;
using Csmr.Services.Locks;
using Csmr.Services.Prng;
using Csmr.Services.Queues;
using Csmr.Services.RecordLog;
using Csmr.Services.Registry;
using Csmr.Services.Schedules;

namespace Csmr.Services;

/// <summary>The built-in state machines.</summary>
public static class ShippedMachines
{
    /// <summary>All built-in machines.</summary>
    public static IReadOnlyList<IStateMachineType> All { get; } =
        [new LockMachineType(), new KvMachineType(), new RecordLogMachineType(), new CounterMachineType(), new PrngMachineType(), new QueueMachineType(), new RegistryMachineType(), new ScheduleMachineType()];

    /// <summary>The catalogue of all built-in machines. A host adds the machines of users to it.</summary>
    public static MachineCatalog Catalog { get; } = new(All);
}
