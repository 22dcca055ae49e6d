namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>Runs a task when the test says so, or when a thread waits for it.</summary>
internal sealed class HeldTasks : TaskScheduler
{
    private readonly Queue<Task> _held = [];

    public int Waits { get; private set; }

    public bool RunNext() => _held.TryDequeue(out var task) && (TryExecuteTask(task) || RunNext());

    protected override IEnumerable<Task> GetScheduledTasks() => _held;

    protected override void QueueTask(Task task) => _held.Enqueue(task);

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued)
    {
        Waits++;
        return TryExecuteTask(task);
    }
}
