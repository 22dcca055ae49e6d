using Csmr.Calls;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Groups;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>Which requests are sent again.</summary>
public sealed class RetryRuleTests
{
    [Fact]
    public void PauseAfter_ACallThatNoGroupMayHaveTaken_GoesOnOnlyWhileKeysAreMoved() =>
        Assert.Equal([NotExecutedReason.KeysMoving, NotExecutedReason.KeysMoved], RepeatedOf(RequestKind.Call, mayBeTaken: false));

    [Fact]
    public void PauseAfter_ACallThatAGroupMayHaveTaken_WaitsForRoomAtTheOthers() => Assert.Equal(
        [NotExecutedReason.Overloaded, NotExecutedReason.Full, NotExecutedReason.KeysMoving, NotExecutedReason.KeysMoved], RepeatedOf(RequestKind.Call, mayBeTaken: true));

    [Fact]
    public void PauseAfter_AJob_WaitsForRoom() => Assert.Equal(
        [
            NotExecutedReason.Overloaded, NotExecutedReason.Full, NotExecutedReason.KeysMoving, NotExecutedReason.KeysMoved,
            NotExecutedReason.Blocked,
        ],
        RepeatedOf(RequestKind.Job, mayBeTaken: false));

    /// <summary>A refusal would say "not executed", although the earlier try may still arrive.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void PauseOfStep_WithoutRoom_GoesOnOnlyIfAnEarlierTryMayHaveRun(bool mayHaveRun)
    {
        var deadline = Deadline.After(TimeSpan.FromHours(1), TimeProvider.System);
        var blocks = 0;

        Assert.Equal(mayHaveRun, RetryRule.PauseOfStep(NotExecutedReason.Overloaded, mayHaveRun, ref blocks, deadline) is not null);
        Assert.Equal(mayHaveRun, RetryRule.PauseOfStep(NotExecutedReason.Full, mayHaveRun, ref blocks, deadline) is not null);
    }

    [Fact]
    public void PauseAfter_AJobThatStaysBlocked_Ends() =>
        Assert.Null(RetryRule.PauseAfter(RequestKind.Job, NotExecutedReason.Blocked, mayBeTaken: true, RetryRule.JobBlockLimit));

    /// <summary>A group keeps calls away from keys while a job asks for them.</summary>
    [Fact]
    public void PauseAfter_AJobThatMovesKeys_LetsCallsInForMostOfTheTime()
    {
        var (asking, waited) = (TimeSpan.Zero, TimeSpan.Zero);
        while (waited < TimeSpan.FromSeconds(60))
        {
            var pause = RetryRule.PauseAfter(RequestKind.Job, NotExecutedReason.KeysMoving, mayBeTaken: false, waited)!.Value;
            asking += pause < TimeSpan.FromMilliseconds(100) ? pause : TimeSpan.Zero;
            waited += pause;
        }

        Assert.InRange(asking / waited, 0.1, 0.3);
    }

    private static IEnumerable<NotExecutedReason> RepeatedOf(RequestKind kind, bool mayBeTaken) =>
        Enum.GetValues<NotExecutedReason>().Where(reason => RetryRule.PauseAfter(kind, reason, mayBeTaken, TimeSpan.Zero) is not null);
}
