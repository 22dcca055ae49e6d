using Csmr.Machines.Maps;
using Csmr.Replication.Tables;
using Csmr.UserCode.Indexes;

namespace Csmr.Unit.Tests.Tables;

/// <summary>Maps and indexes over rows that never change, against sorted lists.</summary>
public sealed class StoredMapTests
{
    [Fact]
    public void LargestRow_Falls_WhenTheLastLargeRowIsGone()
    {
        var map = new StoredMap();
        map.Set([1], version: 1, new byte[900_000]);
        map.Set([2], version: 1, new byte[900_000]);

        map.Remove([1]);
        Assert.InRange(map.LargestBytes, 900_000, 901_000);
        map.Set([2], version: 2, [0]);
        Assert.InRange(map.LargestBytes, 0, 128 << 10);
    }

    [Fact]
    public void FoundRow_IsTheRowThatSetReplaces_AndACopyKeepsIt()
    {
        var map = new StoredMap();
        map.Set([1], version: 1, [10]);
        map.Set([2], version: 2, [20]);
        map.Freeze();
        map.Remove([2]);
        map.Set([3], version: 3, [30]);

        foreach (var (key, before) in ((byte, byte[])[])[(1, [10]), (2, []), (3, [30]), (4, [])])
        {
            var found = map.Find([key]);
            Assert.Equal(before, found.Row.Value.ToArray());
            var copy = map.Copy();
            map.Set(found, version: 9, [key]);
            Assert.Equal(before, copy.Find([key]).Row.Value.ToArray());
        }

        Assert.Equal<byte>([1, 2, 3, 4], map.List([]).SelectMany(static row => row.Value.ToArray()));
        Assert.Equal(4, map.Count);
    }

    [Theory]
    [InlineData(1, 20)]
    [InlineData(2, 300)]
    [InlineData(3, 3000)]
    public void Map_WithFreezesCopiesAndFloors_IsASortedList(int seed, int valueBytesMax)
    {
        var random = new Random(seed);
        var map = new StoredMap();
        var model = new SortedDictionary<byte[], byte[]>(BytesComparer.Instance);
        var copies = new List<(StoredMap Map, string[] Rows)>();
        for (var step = 0; step < 6000; step++)
        {
            var key = DrawKey(random);
            switch (random.Next(200))
            {
                case < 120:
                    map.Set(key, MapRow.Plain, model[key] = random.GetItems<byte>([1, 2], random.Next(valueBytesMax)));
                    break;
                case < 190:
                    Assert.Equal(model.Remove(key), map.Remove(key) is not null);
                    break;
                case < 195:
                    map.Freeze();
                    Flatten(map.Frozen, random);
                    break;
                case 195:
                    map.RemoveBelow(key, model.Keys.TakeWhile(other => IsBelow(other, key)).ToList().Count(model.Remove));
                    break;
                default:
                    RequireRange(map, model, key, DrawKey(random));
                    copies.Add((map.Copy(), [.. model.Select(static row => Describe(row.Key, row.Value))]));
                    break;
            }

            Assert.Equal(model.Count, map.Count);
        }

        Assert.All(copies, static copy => Assert.Equal(copy.Rows, copy.Map.List([]).Select(Describe)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void StoredEntries_WhileRangesSplitAndVanish_CountAsATree(bool beginsAsTree)
    {
        var random = new Random(1);
        var tree = new EntryTree();
        var known = new List<byte[]>();
        for (var count = 0; count < 100; count++)
        {
            Change(tree, random, known, adds: true);
        }

        var rows = new RowPages();
        known.ForEach(entry => rows.Set(entry, MapRow.Plain, []));
        var stored = beginsAsTree ? StoredEntries.Of((EntryTree)tree.Copy(), rangeEntries: 3) : StoredEntries.Of(rows, rangeEntries: 3);
        for (var step = 0; step < 3000; step++)
        {
            var (removed, added) = Change(tree, random, known, adds: random.Next(3000) > step || known.Count == 0);
            stored.Replace(removed, added);
            var bound = DrawKey(random);
            Assert.Equal(tree.CountBelow(bound), stored.CountBelow(bound));
            if (step % 100 == 0)
            {
                // ER2: no start has bytes that only a deleted entry had.
                Assert.All(stored.Starts.Skip(1), start => Assert.Contains(known, entry => entry.AsSpan().StartsWith(start)));
                stored.Freeze();
            }
        }
    }

    [Fact]
    public void RowCache_WithLargeRows_KeepsItsLimit_AndNeverGivesAnotherRow()
    {
        var cache = new RowCache(bytesMax: 1 << 20);
        var keys = Enumerable.Range(0, 2000).Select(BitConverter.GetBytes).ToList();
        keys.ForEach(key => cache.Add(owner: 1, key, [.. key, .. new byte[2000]]));

        var kept = keys.Count(key => cache.TryGet(owner: 1, key, out var value) && value.AsSpan().StartsWith(key));

        Assert.InRange(kept, 400, 520);
        Assert.Equal(kept, keys.Count(key => cache.TryGet(owner: 1, key, out _)));
        Assert.DoesNotContain(keys, key => cache.TryGet(owner: 2, key, out _));
    }

    private static (byte[] Removed, byte[] Added) Change(EntryTree tree, Random random, List<byte[]> known, bool adds)
    {
        byte[] added = adds ? [.. DrawKey(random), .. BitConverter.GetBytes(random.NextInt64())] : [];
        var removed = adds ? [] : known[random.Next(known.Count)];
        known.Remove(removed);
        known.AddRange(adds ? [added] : []);
        tree.Replace(removed, added);
        return (removed, added);
    }

    // Otherwise the next freeze has another one below it, as after a snapshot that is still being written.
    private static void Flatten(FrozenRows? frozen, Random random)
    {
        if (frozen is not null && random.Next(3) > 0)
        {
            frozen.Rows = ((ChangedRows)frozen.Rows).Flatten();
        }

        // Rows of another kind stand for the disk.
        if (frozen is not null && random.Next(3) == 0)
        {
            var loader = new RowPages.Loader();
            frozen.Rows.List([]).ToList().ForEach(row => loader.Append(row.Key.Span, row.Version, row.Value.Span));
            frozen.Rows = loader.Finish();
        }
    }

    private static void RequireRange(StoredMap map, SortedDictionary<byte[], byte[]> model, byte[] from, byte[] to)
    {
        var rows = model.Where(row => !IsBelow(row.Key, from) && IsBelow(row.Key, to));
        string[] expected = [.. rows.Select(static row => Describe(row.Key, row.Value))];
        Assert.Equal(expected, map.List(from, to).Select(Describe));
        Assert.Equal(Enumerable.Reverse(expected), map.List(from, to, isDescending: true).Select(Describe));
        Assert.Equal(model.ContainsKey(from), map.TryGet(from, out _));
    }

    private static bool IsBelow(byte[] key, byte[] other) => BytesComparer.Instance.Compare(key, other) < 0;

    private static byte[] DrawKey(Random random) => random.GetItems<byte>([0, 1, 7, 0xee, 0xff], random.Next(5));

    private static string Describe(MapRow row) => Describe(row.Key.ToArray(), row.Value.ToArray());

    private static string Describe(byte[] key, byte[] value) => $"{Convert.ToHexString(key)} {Convert.ToBase64String(value)}";
}
