using Csmr.Gateway.Hosting;

namespace Csmr.Cluster.Tests.Gateway;

public sealed class AcceptPaceTests
{
    private readonly PoolTurns _turns = new();
    private readonly AcceptPace _pace;

    public AcceptPaceTests() => _pace = new AcceptPace(_turns.Clock);

    [Fact]
    public async Task Burst_IsAdmitted_SixteenInEachTurn()
    {
        _turns.MsOfEach = 200;

        Assert.Equal((80, 4), (await CountAdmittedAsync(80), _turns.Count));
    }

    [Fact]
    public async Task Connections_ThatWaitForLong_AreAdmitted_IfThePoolIsQuick()
    {
        _turns.MsOfEach = 49;

        Assert.Equal(2_000, await CountAdmittedAsync(2_000));
    }

    [Fact]
    public async Task Connections_ThatNeverWait_AreAdmitted_IfThePoolIsSlow()
    {
        _turns.MsOfEach = 2_000;

        Assert.Equal(200, await CountAdmittedAsync(200, haveWaited: false));
    }

    [Fact]
    public async Task Connections_ThatWaitBehindASlowPool_AreRefusedAfterASecond_AndThePoolStillGetsTurns()
    {
        _turns.MsOfEach = 200;

        Assert.Equal((80, 5 + 3), (await CountAdmittedAsync(80 + 1_000), _turns.Count));
    }

    [Fact]
    public async Task Connections_ThatCannotBeRefused_AreAdmitted_SixteenInEachTurn()
    {
        _turns.MsOfEach = 200;

        Assert.Equal((161, 10), (await CountAdmittedAsync(161, canRefuse: false), _turns.Count));
    }

    [Fact]
    public async Task Refusals_GoOnWhenTheQueueIsEmpty_AndEndWhenThePoolIsQuick()
    {
        _turns.MsOfEach = 200;
        await CountAdmittedAsync(81);
        Assert.Equal(0, await CountAdmittedAsync(100, haveWaited: false));

        _turns.MsOfEach = 0;
        Pass(ms: 500);
        Assert.Equal(100, await CountAdmittedAsync(100));
    }

    [Fact]
    public async Task Burst_FiveSecondsAfterAnOverload_IsAdmitted()
    {
        _turns.MsOfEach = 200;
        await CountAdmittedAsync(81);

        Pass(ms: 5_000);
        Assert.Equal((1, 60), (await CountAdmittedAsync(1, haveWaited: false), await CountAdmittedAsync(60)));
    }

    private void Pass(int ms) => _turns.Clock.Advance(TimeSpan.FromMilliseconds(ms));

    private async Task<int> CountAdmittedAsync(int connections, bool haveWaited = true, bool canRefuse = true)
    {
        var admitted = 0;
        for (var i = 0; i < connections; i++)
        {
            admitted += await _turns.WatchAsync(() => _pace.AdmitAsync(haveWaited, () => canRefuse)) ? 1 : 0;
        }

        return admitted;
    }
}
