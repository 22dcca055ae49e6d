using Csmr.Calls;
using Csmr.Grains.Groups;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>A simulated group that answers in order, and calls that come at a fixed rate. Each has ten seconds.</summary>
public sealed class QueueLimitTests
{
    private const int Capacity = 100; // calls in a second
    private const int StepMs = 1000 / Capacity;

    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(10);

    private readonly SteppedTime _time = new();
    private readonly Queue<(QueueLimit.Arrival Arrival, Deadline Ready, Deadline End)> _open = new();
    private readonly QueueLimit _limit;

    public QueueLimitTests() => _limit = new QueueLimit(_time);

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(20)]
    public void Overload_IsRefusedAndTheRestIsAnsweredInTime(int times)
    {
        Run(seconds: 60, times * Capacity);
        var (inTime, refused) = Run(seconds: 20, times * Capacity);
        Assert.Equal(20 * Capacity, inTime);
        Assert.InRange(refused, (times - 1.2) * 20 * Capacity, (times - 0.8) * 20 * Capacity);

        Run(seconds: 6, Capacity / 2);
        Assert.Equal((5 * Capacity, 0), Run(seconds: 10, Capacity / 2));
    }

    /// <summary>The test of the test.</summary>
    [Fact]
    public void Overload_WithoutTheLimit_NothingIsAnsweredInTime()
    {
        Run(seconds: 20, 4 * Capacity, isLimited: false);
        Assert.Equal((0, 0), Run(seconds: 20, 4 * Capacity, isLimited: false));
    }

    [Fact]
    public void Failover_RefusesNothing()
    {
        Assert.Equal((0, 0), Run(seconds: 5, Capacity / 10, answers: false));
        Assert.Equal((Capacity, 0), Run(seconds: 5, Capacity / 10));
    }

    [Fact]
    public void FarGroup_TakesABurst()
    {
        var delay = TimeSpan.FromMilliseconds(700);
        Assert.Equal(0, Run(seconds: 10, Capacity / 20, delay).Refused);
        Assert.Equal(0, Run(seconds: 1, 5 * Capacity, delay).Refused);
    }

    /// <summary>As in a server that has little processor time and still compiles.</summary>
    [Fact]
    public void FewCalls_ThatAreSlowWithoutAQueue_AreNotRefused()
    {
        var delay = TimeSpan.FromSeconds(1.5);
        Assert.Equal(0, Run(seconds: 4, perSecond: 1, delay).Refused);
        Assert.Equal(0, Run(seconds: 10, perSecond: 10, delay).Refused);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void NoteOpen_AfterCallsHaveGivenUp_CallsAreAdmitted(int open)
    {
        Run(seconds: 10, 4 * Capacity);
        Run(seconds: 10, 4 * Capacity, answers: false);
        Assert.False(_limit.Admit(Deadline.After(CallTime, _time)));
        Assert.True(_limit.Admit(Deadline.After(10 * CallTime, _time)));
        _limit.NoteOpen(open);
        Assert.True(_limit.Admit(Deadline.After(CallTime, _time)));
    }

    private (int InTime, int Refused) Run(int seconds, int perSecond, TimeSpan delay = default, bool answers = true, bool isLimited = true)
    {
        var (offered, inTime, refused) = (0, 0, 0);
        for (var step = 0; step < seconds * Capacity; step++)
        {
            for (; offered * Capacity < (step + 1) * perSecond; offered++)
            {
                var end = Deadline.After(CallTime, _time);
                if (isLimited && !_limit.Admit(end))
                {
                    refused++;
                    continue;
                }

                _open.Enqueue((_limit.Arrive(), Deadline.After(delay, _time), end));
            }

            _time.Advance(TimeSpan.FromMilliseconds(StepMs));
            if (answers && _open.TryPeek(out var first) && first.Ready.IsOver)
            {
                _open.Dequeue().Arrival.NoteAnswer();
                inTime += first.End.IsOver ? 0 : 1;
            }
        }

        return (inTime, refused);
    }
}
