using System.Buffers;
using Csmr.Machines;
using Csmr.Machines.Maps;

namespace Csmr.Replication.Machine;

/// <summary>The state of a machine inside a snapshot, if other parts follow. It is written in pieces, each with its size, and a last piece of size 0, because the total size is not known in advance.</summary>
internal static class SnapshotPieces
{
    /// <summary>Writes a state.</summary>
    /// <param name="state">The state; null if all pieces were written already.</param>
    /// <param name="output">The destination.</param>
    public static void Write(IStateView? state, IBufferWriter<byte> output)
    {
        var framed = new PieceWriter(output);
        state?.Write(framed);
        framed.End();
    }

    /// <summary>Reads the pieces.</summary>
    /// <exception cref="WireFormatException">The bytes end too early.</exception>
    public static List<ReadOnlyMemory<byte>> ReadEach(ref WireReader reader)
    {
        var pieces = new List<ReadOnlyMemory<byte>>();
        for (var piece = reader.Bytes(); piece.Length > 0; piece = reader.Bytes())
        {
            pieces.Add(piece);
        }

        return pieces;
    }

    /// <summary>Loads the pieces into a machine.</summary>
    /// <exception cref="WireFormatException">The bytes are no snapshot of it.</exception>
    public static void Restore(IStateMachine machine, ref WireReader reader)
    {
        var source = new PieceSource(reader) { Tables = reader.FindTables() };
        var pieces = new WireReader(source);
        machine.RestoreRest(ref pieces);
        reader = source.Outer;
    }

    /// <summary>Puts pieces together.</summary>
    public static byte[] Join(List<ReadOnlyMemory<byte>> pieces)
    {
        var joined = new byte[pieces.Sum(static piece => (long)piece.Length)];
        var offset = 0;
        foreach (var piece in pieces)
        {
            piece.CopyTo(joined.AsMemory(offset));
            offset += piece.Length;
        }

        return joined;
    }

    /// <summary>Joins the pieces again.</summary>
    private sealed class PieceSource(WireReader outer) : WireSource, ITableSource
    {
        public SnapshotTables? Tables { get; init; }

        private WireReader _outer = outer;
        private ReadOnlyMemory<byte> _piece;
        private bool _hasEnded;

        public WireReader Outer => _outer;

        public override long BytesMax => _hasEnded ? 0 : _piece.Length + _outer.RemainingMax;

        protected override int Read(Span<byte> buffer)
        {
            if (_piece.IsEmpty && !_hasEnded)
            {
                _piece = _outer.Bytes();
                _hasEnded = _piece.IsEmpty;
            }

            var count = Math.Min(buffer.Length, _piece.Length);
            _piece.Span[..count].CopyTo(buffer);
            _piece = _piece[count..];
            return count;
        }
    }

    /// <summary>Divides the written bytes into pieces.</summary>
    private sealed class PieceWriter(IBufferWriter<byte> output) : IBufferWriter<byte>, IHeadOutput
    {
        private const int PieceBytes = 32 * 1024;

        private readonly WireWriter _piece = new();
        private readonly WireWriter _framed = new();

        public IHeadMaps? Maps => (output as IHeadOutput)?.Maps;

        public void Advance(int count)
        {
            _piece.Advance(count);
            if (_piece.Length >= PieceBytes)
            {
                Flush();
            }
        }

        public Memory<byte> GetMemory(int sizeHint = 0) => _piece.GetMemory(sizeHint);

        public Span<byte> GetSpan(int sizeHint = 0) => _piece.GetSpan(sizeHint);

        public void End()
        {
            if (_piece.Length > 0)
            {
                Flush();
            }

            Flush();
        }

        private void Flush()
        {
            _framed.Clear();
            _framed.Bytes(_piece.Written);
            _framed.MoveTo(output);
            _piece.Clear();
        }
    }
}
