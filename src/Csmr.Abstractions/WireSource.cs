namespace Csmr;

/// <summary>
/// Gives a <see cref="WireReader"/> its bytes piece by piece. Each piece is a new array, so what the reader has returned stays valid.
/// </summary>
/// <param name="pieceBytes">The usual size of a piece.</param>
internal abstract class WireSource(int pieceBytes = WireSource.UsualPieceBytes)
{
    // Arrays of 85,000 bytes and more are collected seldom.
    public const int UsualPieceBytes = 32 * 1024;

    /// <summary>The most bytes that it still has.</summary>
    public abstract long BytesMax { get; }

    /// <summary>Returns the unread end of the last piece with further bytes: at least so many in all, unless the source ends.</summary>
    public ReadOnlyMemory<byte> Extend(ReadOnlyMemory<byte> unread, int count)
    {
        // One byte more than it has, so that the source meets its end and checks it.
        var piece = new byte[Math.Min(Math.Max(count, pieceBytes), unread.Length + BytesMax + 1)];
        unread.CopyTo(piece);
        var filled = unread.Length;
        while (filled < piece.Length && Read(piece.AsSpan(filled)) is > 0 and var read)
        {
            filled += read;
        }

        return piece.AsMemory(0, filled);
    }

    /// <summary>Reads at least one byte; none at the end.</summary>
    protected abstract int Read(Span<byte> buffer);
}
