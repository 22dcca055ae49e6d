using Csmr.Machines.Messages;
using Csmr.Services.Locks;
using Csmr.Services.Queues;
using Csmr.Services.Schedules;
using Csmr.TestKit.Machines;
using Csmr.Workflows;

namespace Csmr.Unit.Tests.Services;

/// <summary>Lets a random test check the indexes of its machine after each operation.</summary>
internal static class CheckedIndexes
{
    public static void CheckIndexes(this MachineUnderTest machine) => machine.Machine.CheckIndexes();

    public static void CheckIndexes(this IStateMachine machine)
    {
        (machine as QueueMachine)?.State.CheckIndexes();
        (machine as ScheduleMachine)?.State.CheckIndexes();
        (machine as LockMachine)?.CheckIndexes();
        (machine as WorkflowMachine)?.State.CheckIndexes();
        (machine as IMessageSender)?.Outbox.CheckIndexes();
    }
}
