using Csmr.Machines.Maps;

namespace Csmr.Unit.Tests.Tables;

/// <summary>Makes maps spill after random writes, and moves the builders of indexes to disk at random points.</summary>
internal sealed class ScarceRoom(IMapTables tables, Random random, HashSet<string> seen) : IMapRoom
{
    public int StepBytes => 1;

    public IMapTables? Grow(long addedBytes, long changedBytes)
    {
        if (random.Next(6) > 0)
        {
            return null;
        }

        seen.Add("spilled");
        return tables;
    }

    public IIndexRoom BeginIndex(string name) => new FakeIndexRoom(tables) { BytesInMemory = random.Next(2) * 100 };
}

/// <summary>The room of an index that a test controls.</summary>
internal sealed class FakeIndexRoom(IMapTables? tables) : IIndexRoom
{
    public long BytesInMemory { get; init; }

    public long RunBytes { get; init; } = 1 << 20;

    public Func<string?> Lack { get; set; } = static () => null;

    public long HeldBytesMax { get; private set; }

    public string? GivenUp { get; private set; }

    public bool IsEnded { get; private set; }

    public bool MayRetry => Lack() is null;

    public IMapTables? Hold(long bytes)
    {
        HeldBytesMax = Math.Max(HeldBytesMax, bytes);
        return bytes >= BytesInMemory ? tables : null;
    }

    public string? FindLack() => Lack();

    public void GiveUp(string reason) => GivenUp = reason;

    public void Dispose() => IsEnded = true;
}
