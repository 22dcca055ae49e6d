using System.Buffers;

namespace Csmr.Storage.Tests.Disks;

/// <summary>Bytes whose copy fails like a buffer that cannot grow.</summary>
internal sealed class FailingMemory(int length) : MemoryManager<byte>
{
    public ReadOnlyMemory<byte> Whole => CreateMemory(length);

    public override Span<byte> GetSpan() => throw new InsufficientMemoryException();

    public override MemoryHandle Pin(int elementIndex = 0) => throw new InsufficientMemoryException();

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
    }
}
