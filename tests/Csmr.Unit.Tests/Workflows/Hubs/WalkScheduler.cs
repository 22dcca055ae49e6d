using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Workflows.Hubs;

/// <summary>Runs all tasks of a walk on one thread, in an order that its seed chooses.</summary>
internal sealed class WalkScheduler(Random random) : TaskScheduler
{
    private readonly List<Task> _ready = [];
    private readonly int _thread = Environment.CurrentManagedThreadId;

    public FakeTimeProvider Clock { get; } = new(new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.Zero));

    /// <summary>Whether a task has come from another thread. The seed would not repeat the walk then.</summary>
    public bool HasLeaked { get; private set; }

    /// <summary>Moves the clock, and runs all tasks that become ready.</summary>
    public void Pass(TimeSpan time)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            Clock.Advance(time);
            while (_ready.Count > 0)
            {
                var task = _ready[random.Next(_ready.Count)];
                _ready.Remove(task);
                TryExecuteTask(task);
            }
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    protected override void QueueTask(Task task)
    {
        if (Environment.CurrentManagedThreadId == _thread)
        {
            _ready.Add(task);
        }
        else
        {
            HasLeaked = true;
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => _ready;
}
