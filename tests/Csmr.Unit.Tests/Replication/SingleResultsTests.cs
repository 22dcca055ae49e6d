using Csmr.Replication.Machine;

namespace Csmr.Unit.Tests.Replication;

/// <summary>The map of sessions that have had one request holds what a dictionary would, and its views what it held then.</summary>
public sealed class SingleResultsTests
{
    private readonly WireWriter _writer = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void RandomSessions_HeldAsByADictionary_AlsoInViews(int seed)
    {
        var random = new Random(seed);
        var (results, model) = (new SingleResults(), new Dictionary<SessionId, long>());
        var views = new List<(SingleResults.View View, KeyValuePair<SessionId, long>[] Expected)>();
        var queue = new Queue<SessionId>();
        for (var i = 1L; i <= 30_000; i++)
        {
            // Some ids come again, some share their first bits, and one in ten stays when those beside it go.
            var id = new SessionId(random.Next(3) == 0 ? 7 : (ulong)random.NextInt64() << 1, (ulong)random.Next(1, 20_000));
            Assert.Equal(model.TryAdd(id, i), results.TryAdd(id, Single(i)));
            queue.Enqueue(id);
            while (queue.Count > 3_000)
            {
                var old = queue.Dequeue();
                if (random.Next(10) > 0)
                {
                    Assert.Equal(model.Remove(old, out var expected), results.Remove(old, out var removed));
                    Assert.Equal(expected, removed.ExpiresAtMs);
                }
            }

            Assert.Equal(model.TryGetValue(queue.Peek(), out var kept), results.TryGet(queue.Peek(), out var found));
            Assert.Equal(kept, found.ExpiresAtMs);
            Assert.Equal(model.Count, results.Count);
            if (i % 5_000 == 0)
            {
                views.Add((results.Capture(), [.. model.OrderBy(static one => one.Key)]));
            }
        }

        foreach (var (view, expected) in views)
        {
            Assert.Equal(expected.Length, view.Count);
            Assert.Equal(expected, view.InOrder().Select(static entry => KeyValuePair.Create(entry.Id, entry.Single.ExpiresAtMs)));
        }
    }

    /// <summary>All replicas must forget the same at the same time, wherever a session stands in them.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Expire_RandomTimes_ForgetsThoseWhoseTimeIsOverAndNoOthers(int seed)
    {
        var random = new Random(seed);
        var (results, model) = (new SingleResults(), new Dictionary<SessionId, long>());
        for (var timeMs = 100L; timeMs <= 400_000; timeMs += 100)
        {
            // Most are kept for equally long, some for shorter, a few for much longer, and some come again or go before.
            for (var i = random.Next(20); i > 0; i--)
            {
                var id = new SessionId((ulong)random.NextInt64(), (ulong)random.Next(1, 30_000));
                var expiresAtMs = timeMs + random.Next(20) switch { 0 => random.Next(1, 30_000), 1 => 250_000, _ => 30_000 };
                Assert.Equal(model.TryAdd(id, expiresAtMs), results.TryAdd(id, Single(expiresAtMs)));
                if (random.Next(10) == 0)
                {
                    Assert.Equal(model.Remove(id), results.Remove(id, out _));
                }
            }

            var over = model.Where(one => one.Value <= timeMs).Select(static one => one.Key).ToArray();
            Assert.Equal(over.Length, results.Expire(timeMs));
            Array.ForEach(over, id => model.Remove(id));
            Assert.Equal(model.Count, results.Count);
            if (timeMs % 50_000 == 0)
            {
                Assert.Equal(model.OrderBy(static one => one.Key), results.Capture().InOrder().Select(static entry => KeyValuePair.Create(entry.Id, entry.Single.ExpiresAtMs)));
            }
        }

        Assert.Equal(results.Count, results.Expire(long.MaxValue - 1));
        Assert.Equal(0, results.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void FewThatStay_DoNotKeepTheMemoryOfAll(bool isByTime)
    {
        const int Sessions = 200_000;
        const int Staying = 2_000;
        Assert.InRange(HeldMemory.Of(Make()), Staying * 64, Staying * 64 * 20);

        SingleResults Make()
        {
            var results = new SingleResults();
            for (var i = 0; i < Sessions; i++)
            {
                results.TryAdd(IdOf(i), Single(IsStaying(i) ? 1_000_000 : 1));
            }

            if (isByTime)
            {
                Assert.Equal(Sessions - Staying, results.Expire(1));
            }

            for (var i = 0; i < Sessions && !isByTime; i++)
            {
                Assert.True(IsStaying(i) || results.Remove(IdOf(i), out _));
            }

            Assert.Equal(Staying, results.Count);
            Assert.True(results.TryGet(IdOf(0), out _));
            return results;
        }

        static bool IsStaying(int number) => number % (Sessions / Staying) == 0;

        static SessionId IdOf(int number) => new((ulong)number * 0x9E3779B97F4A7C15, 1);
    }

    private SingleResult Single(long expiresAtMs)
    {
        var kept = new KeptResult(0, new CommandReply(CommandReplyKind.Replayed, new Slot(1), Outcome.Done(Value.Of(1))));
        Assert.True(SingleResult.TryMake(new RequestId(new SessionId(1, 1), 1), 0, expiresAtMs, kept, _writer, out var single));
        return single;
    }
}
