using System.Runtime.InteropServices;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>
/// Decodes programs. Two transfers differ only in their keys and amounts, so the bytes between these constants, the <em>shape</em>, are
/// parsed and analyzed once. OP7: the result is that of <see cref="CompositeProgram.Read"/>. Safe for concurrent use.
/// </summary>
public sealed class ProgramShapes
{
    // The steps of a long list fall into groups in so many ways that few shapes would come twice.
    private const int StepsMax = 16;

    // When the shapes have more bytes, all are forgotten.
    private const int BytesMax = 256 << 10;

    private readonly Lock _lock = new();
    private volatile Piece _root = new([]);
    private int _bytes;
    private long _parsed;

    /// <summary>The number of programs whose shape was not known.</summary>
    public long Parsed => Interlocked.Read(ref _parsed);

    /// <inheritdoc cref="CompositeProgram.Read"/>
    public CompositeProgram Read(ReadOnlyMemory<byte> bytes) => Find(bytes) ?? Parse(bytes);

    private CompositeProgram? Find(ReadOnlyMemory<byte> bytes)
    {
        var constants = new List<ConstantExpression>(8);
        for (var piece = _root.FindNext(bytes.Span); piece is not null; piece = piece.FindNext(bytes.Span))
        {
            bytes = bytes[piece.Bytes.Length..];
            if (piece.Program is { } shape)
            {
                return bytes.IsEmpty ? shape.With(CollectionsMarshal.AsSpan(constants)) : null;
            }

            var reader = new WireReader(bytes);
            constants.Add(ExpressionCodec.ReadConstant(ref reader));
            bytes = bytes[reader.Position..];
        }

        return null;
    }

    private CompositeProgram Parse(ReadOnlyMemory<byte> bytes)
    {
        Interlocked.Increment(ref _parsed);
        var places = new ConstantPlaces();
        var program = ProgramCodec.Read(bytes, places);
        if (program.Steps.Count <= StepsMax && !places.HasOthers)
        {
            // The shape keeps no argument of a client.
            Add(bytes.Span, places.Arguments, program.With([.. places.Arguments.Select(static _ => ConstantExpression.Null)]));
        }

        return program;
    }

    private void Add(ReadOnlySpan<byte> bytes, List<Range> constants, CompositeProgram shape)
    {
        lock (_lock)
        {
            if (_bytes > BytesMax)
            {
                (_root, _bytes) = (new Piece([]), 0);
            }

            var piece = _root;
            var start = Index.Start;
            foreach (var constant in constants)
            {
                piece = piece.GetOrAddNext(bytes[start..constant.Start], program: null);
                _bytes += piece.Bytes.Length;
                start = constant.End;
            }

            _bytes += piece.GetOrAddNext(bytes[start..], shape).Bytes.Length;
        }
    }

    /// <summary>
    /// The bytes up to the next constant, or up to the end. They decide how the decoder goes on, and the value of a constant does not.
    /// So at most one of the pieces behind another fits a program.
    /// </summary>
    /// <param name="program">The shape that ends with this piece; null if a constant follows.</param>
    private sealed class Piece(byte[] bytes, CompositeProgram? program = null)
    {
        private volatile Piece[] _next = [];

        public byte[] Bytes => bytes;

        public CompositeProgram? Program => program;

        public Piece? FindNext(ReadOnlySpan<byte> rest)
        {
            foreach (var piece in _next)
            {
                if (rest.StartsWith(piece.Bytes))
                {
                    return piece;
                }
            }

            return null;
        }

        public Piece GetOrAddNext(ReadOnlySpan<byte> next, CompositeProgram? program)
        {
            if (FindNext(next) is not { } piece)
            {
                piece = new Piece(next.ToArray(), program);
                _next = [.. _next, piece];
            }

            return piece;
        }
    }
}
