using Csmr.Grains.Replicas.Room;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>A replica executes one slot each second.</summary>
public sealed class AnswerDropperTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly List<(long UpTo, long AtSlot)> _drops = [];
    private readonly AnswerDropper _dropper;
    private bool _isCrowded;
    private long _slot;

    public AnswerDropperTests() => _dropper = new AnswerDropper(() => _isCrowded, DropAsync, _clock);

    [Fact]
    public void NewLeader_OfACrowdedGroup_DropsOnlyAnswersThatAreOlderThanAnyCall()
    {
        Run(seconds: 200, isLeading: true);
        _isCrowded = true;
        Run(seconds: 200, isLeading: false);
        Assert.Empty(_drops);

        Run(seconds: 20, isLeading: true);

        Assert.InRange(_drops.Count, 3, 4);
        Assert.All(_drops, static drop => Assert.InRange(drop.AtSlot - drop.UpTo, 90, 96));
    }

    private Task<bool> DropAsync(long upTo)
    {
        _drops.Add((upTo, _slot));
        return Task.FromResult(true);
    }

    private void Run(int seconds, bool isLeading)
    {
        for (var second = 0; second < seconds; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            _dropper.Tick(isLeading, ++_slot);
        }
    }
}
