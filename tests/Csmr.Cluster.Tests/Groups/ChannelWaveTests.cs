using System.Collections.Concurrent;
using Csmr.Grains.Groups;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Groups;

public sealed class ChannelWaveTests
{
    private const int Many = 100;

    private readonly FakeTimeProvider _clock = new();
    private readonly ChannelWaves _waves;
    private readonly Receiver _one = new();
    private readonly Receiver _other = new();

    public ChannelWaveTests() => _waves = new ChannelWaves(_clock);

    [Fact]
    public async Task Senders_WhileALargeWaveIsUnderWay_GoTogetherInTheNext()
    {
        await DeliverAsync(_one);
        _one.Hold();
        await SendAsync(_one, Many);

        Task<ChannelBatch>[] next = [SendAsync(_one, 1), SendAsync(_one, 1), SendAsync(_one, 1)];
        Assert.DoesNotContain(next, static sending => sending.IsCompleted);
        _one.Answer();

        await Task.WhenAll((await Task.WhenAll(next)).Select(static batch => batch.Received.Task));
        Assert.Equal([1, 1, 3], _one.Sizes);
    }

    [Fact]
    public async Task Wave_WithFewMessages_HoldsNoOtherBack()
    {
        await DeliverAsync(_one);
        _one.Hold();
        await SendAsync(_one, 1);

        await DeliverAsync(_other);
    }

    [Fact]
    public async Task Receiver_ThatDoesNotAnswer_HoldsOneWaveBack_AndNoFurther()
    {
        await DeliverAsync(_one);
        await DeliverAsync(_other);
        _one.Hold();
        await SendAsync(_one, Many);
        var held = DeliverAsync(_other);
        Assert.False(held.IsCompleted);

        _clock.Advance(TimeSpan.FromMilliseconds(50));
        await held;

        await SendAsync(_one, Many);
        await DeliverAsync(_other);
    }

    [Fact]
    public async Task Receiver_ThatIsSlowerThanTheOthers_DoesNotSetTheirPace()
    {
        await DeliverAsync(_other);
        _one.Hold();
        var slow = await SendAsync(_one, 1);
        _clock.Advance(TimeSpan.FromMilliseconds(15));
        _one.Answer();
        await slow.Received.Task;

        _one.Hold();
        await SendAsync(_one, Many);
        await DeliverAsync(_other);
    }

    [Fact]
    public async Task Sender_ThatDoesNotPack_HoldsOneWaveBack_AndGoesAloneLater()
    {
        var packed = new TaskCompletionSource<IReadOnlyList<ChannelBatch>>();
        var hanging = _waves.SendAsync(() => packed.Task);
        var held = await SendAsync(_other, 1);
        Assert.Empty(_other.Sizes);

        _clock.Advance(TimeSpan.FromMilliseconds(5));
        await held.Received.Task.WaitAsync(Until.Limit);
        await DeliverAsync(_other);

        var late = new ChannelBatch(_one, [], 1);
        packed.SetResult([late]);
        await hanging;
        Assert.Equal(1, await late.Received.Task);
    }

    [Fact]
    public async Task Batches_ForAReceiverWithTwoOpenDeliveries_GoTogether()
    {
        _one.Hold();
        var batches = new List<ChannelBatch>();
        for (var i = 0; i < 20; i++)
        {
            batches.Add(await SendAsync(_one, 1));
        }

        Assert.Equal([1, 1], _one.Sizes);
        await DeliverAsync(_other);
        _one.Answer();

        await Task.WhenAll(batches.Select(static batch => batch.Received.Task)).WaitAsync(Until.Limit);
        Assert.Equal([1, 1, 18], _one.Sizes);
    }

    private async Task<ChannelBatch> SendAsync(Receiver to, int messages)
    {
        var batch = new ChannelBatch(to, [], messages);
        await _waves.SendAsync(() => Task.FromResult<IReadOnlyList<ChannelBatch>>([batch])).WaitAsync(Until.Limit);
        return batch;
    }

    private async Task DeliverAsync(Receiver to) => Assert.Equal(1, await (await SendAsync(to, 1)).Received.Task.WaitAsync(Until.Limit));

    private sealed class Receiver : IChannelReceiver
    {
        private readonly ConcurrentQueue<int> _sizes = new();
        private volatile TaskCompletionSource? _held;

        public int[] Sizes => [.. _sizes];

        public void Hold() => _held = new TaskCompletionSource();

        public void Answer() => _held!.SetResult();

        public async Task<long[]?> DeliverAsync(IReadOnlyList<byte[]> batches)
        {
            _sizes.Enqueue(batches.Count);
            await (_held?.Task ?? Task.CompletedTask);
            return [.. batches.Select(static _ => 1L)];
        }
    }
}
