namespace Csmr.Unit.Tests;

public sealed class HeldMemoryTests
{
    private const int Large = 100_000;
    private const int HeadersMax = 500;

    [Fact]
    public void Of_ArraysAndTextsBehindStructs_CountsEachOnce()
    {
        var shared = new byte[Large];
        var root = new Dictionary<int, (ReadOnlyMemory<byte> Bytes, string? Text)>
        {
            [1] = (shared.AsMemory(0, 1), new string('a', Large)),
            [2] = (shared, null),
        };

        Assert.InRange(HeldMemory.Of(root), 3 * Large, (3 * Large) + HeadersMax);
    }

    [Fact]
    public void Of_AnEmptiedList_CountsItsUnusedRoom()
    {
        var list = new List<long>(new long[Large]);
        list.Clear();

        Assert.InRange(HeldMemory.Of(list), Large * sizeof(long), (Large * sizeof(long)) + HeadersMax);
    }
}
