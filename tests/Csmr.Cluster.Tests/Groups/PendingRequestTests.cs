using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>The end of a request says "not executed" only if that is certain.</summary>
public sealed class PendingRequestTests
{
    [Theory]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    [InlineData(true, true, true)]
    public async Task Request_ThatItsGroupHasDropped_IsUnknownUnlessEachTryIsAccountedFor(bool losesATry, bool isDeferred, bool isUnknown)
    {
        var request = new PendingRequest(default(Command), default, Deadline.After(TimeSpan.FromHours(1), TimeProvider.System), default);
        request.TryMarkSent();
        request.MarkReturned(isCertain: !losesATry);
        request.TryMarkSent();
        request.MarkAwaited();

        request.MarkDropped(isCertain: isDeferred);
        request.GiveUp();

        Assert.Equal(isUnknown, (await request.Task).Kind == GroupResultKind.Unknown);
    }
}
