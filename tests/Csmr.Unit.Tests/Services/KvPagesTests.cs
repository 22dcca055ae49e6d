using Csmr.Services.KeyValue;

namespace Csmr.Unit.Tests.Services;

/// <summary>Any changes of a packed store, against a plain dictionary.</summary>
public sealed class KvPagesTests
{
    // One character for each length in UTF-8 and for each side of where the orders of UTF-8 and UTF-16 differ.
    private static readonly string[] Characters = ["a", "b", "\u007f", "é", "\ud7ff", "\ue000", "\uffee", "\U00010000", "\U0010fffd"];

    public static TheoryData<int, int, int> SeedsKeysAndValueBytes => new()
    {
        { 1, 10, 50 }, { 2, 2_000, 50 }, { 3, 2_000, 3_000 }, { 4, 300, 9_000 }, { 5, 10_000, 1 }, { 6, 200, 300 },
    };

    [Theory]
    [MemberData(nameof(SeedsKeysAndValueBytes))]
    public void AnyChanges_AgainstASortedDictionary_AreTheSame(int seed, int keys, int valueBytesMax)
    {
        const int Changes = 20_000;
        var random = new Random(seed);
        var names = Enumerable.Range(0, keys).Select(_ => string.Concat(random.GetItems(Characters, random.Next(12)))).ToArray();
        var store = new Pair(new KvPages(), new SortedDictionary<string, (long, byte[])>(StringComparer.Ordinal));
        var copies = new List<Pair>();
        for (var i = 1; i <= Changes; i++)
        {
            // Growing first, shrinking then. Some values are much larger than the others.
            var key = names[random.Next(keys)];
            if (random.Next(Changes) > i)
            {
                var value = new byte[random.Next(10) == 0 ? random.Next(valueBytesMax) : random.Next(1 + (valueBytesMax / 20))];
                random.NextBytes(value);
                store.Pages.Set(key, i, value);
                store.Model[key] = (i, value);
            }
            else
            {
                var removed = store.Pages.Remove(key, out var version);
                Assert.Equal(store.Model.Remove(key, out var expected), removed);
                Assert.Equal(expected.Item1, version);
            }

            if (i % 2_000 == 0)
            {
                store.AssertSame();
                AssertFrom(store, names[random.Next(keys)]);
                copies.Add(new Pair(store.Pages.Copy(), new SortedDictionary<string, (long, byte[])>(store.Model, StringComparer.Ordinal)));

                // Either of the two may be the one that is changed.
                if (random.Next(2) == 0)
                {
                    (store, copies[^1]) = (copies[^1], store);
                }
            }
        }

        Assert.All(copies, static copy => copy.AssertSame());
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(true, 5_000)]
    [InlineData(false, 1)]
    [InlineData(false, 5_000)]
    public void Room_OfKeysInOrder_IsThatOfTheirBytes(bool isAscending, int firstValueBytes)
    {
        // The first key is below all others: where they come in descending order, each of them comes right behind it.
        const int Keys = 100_000;
        const int EntryBytes = 6 + 20 + 6;
        Assert.InRange(HeldMemory.Of(Make()), Keys * 26, Keys * EntryBytes * 3 / 2);

        KvPages Make()
        {
            var store = new KvPages();
            store.Set("", 1, new byte[firstValueBytes]);
            for (var i = 0; i < Keys; i++)
            {
                store.Set($"{(isAscending ? i : Keys - i):000000}", i, new byte[20]);
            }

            Assert.Equal(Keys + 1, store.Count);
            return store;
        }
    }

    private static void AssertFrom(Pair store, string key) => Assert.Equal(
        store.Model.Keys.Where(other => string.CompareOrdinal(other, key) >= 0).Take(200),
        store.Pages.From(key).Take(200).Select(static entry => entry.Key));

    private sealed record Pair(KvPages Pages, SortedDictionary<string, (long Version, byte[] Value)> Model)
    {
        public void AssertSame()
        {
            Assert.Equal(Model.Count, Pages.Count);
            Assert.Equal(Model.Select(Text), Pages.From("").Select(static entry => Text(entry.Key, entry.Version, entry.Value.Span)));
            foreach (var (key, (version, value)) in Model)
            {
                Assert.True(Pages.TryGet(key, out var entry));
                Assert.Equal(version, entry.Version);
                Assert.True(entry.Value.Span.SequenceEqual(value));
            }
        }

        private static string Text(KeyValuePair<string, (long Version, byte[] Value)> pair) => Text(pair.Key, pair.Value.Version, pair.Value.Value);

        private static string Text(string key, long version, ReadOnlySpan<byte> value) => $"{key} {version} {Convert.ToHexString(value)}";
    }
}
