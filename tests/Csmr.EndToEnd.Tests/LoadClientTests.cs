using Csmr.Chaos.Histories;
using Csmr.Chaos.Loads;

namespace Csmr.EndToEnd.Tests;

/// <summary>The clients of a run with faults accept <c>superseded</c> only for a retry after the end of a lease.</summary>
public sealed class LoadClientTests
{
    [Theory]
    [InlineData(0, TryEnd.Unknown, true)]
    [InlineData(0, TryEnd.NotDone, false)]
    [InlineData(3600, TryEnd.Unknown, false)]
    [InlineData(null, TryEnd.Unknown, false)]
    public async Task Superseded_IsRight_IfAnEarlierTryMayHaveGotALeaseThatIsOver(int? leaseSeconds, TryEnd firstTry, bool isRight)
    {
        var history = new History();
        var surprises = new List<string>();
        var request = leaseSeconds is { } seconds ? CallRequest.Write("acquire", ("leaseSeconds", seconds)) : CallRequest.Write("acquire");
        await using var script = new Script(request, new Queue<TryEnd>([firstTry, TryEnd.Superseded]));
        var client = new LoadClient("anna", script, script, history, new LoadOptions(), surprises.Add);

        await client.CallAsync(request);

        Assert.Equal(isRight ? 0 : 1, surprises.Count);
        Assert.Equal(CallEnd.Unknown, Assert.Single(history.Calls).End);
    }

    private sealed class Script(CallRequest only, Queue<TryEnd> ends) : ICaller, IWorkload
    {
        public bool Repeats => false;

        public Task<TryResult> TryAsync(CallRequest request, CancellationToken cancellationToken) =>
            Task.FromResult(new TryResult(ends.Dequeue()));

        public CallRequest Next() => only;

        public void Learn(CallRequest request, TryResult result)
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
