using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Rules;
using Google.Protobuf;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>
/// WF6: replaces a result that gRPC would refuse by the failure of its work. Otherwise the hub would never hear of it, and the work would
/// run again or stay taken.
/// </summary>
internal static class LargeResults
{
    /// <summary>The most bytes of one call. A turn may hand back all the events of a history.</summary>
    public const int MessageBytesMax = 32 << 20;

    // In gRPC, a message begins with a byte that says whether it is compressed, and with its length.
    private const int HeadBytes = 5;
    private const int TokenBytesMax = 4096;
    private const int VarintBytesMax = 10;

    private const string OfActivity = nameof(TaskHubService.CompleteActivityTask);
    private const string OfTurn = nameof(TaskHubService.CompleteOrchestratorTask);

    public static bool HasResult(string method) => method is OfActivity or OfTurn;

    /// <summary>Returns the new body of a call; null if the call is small enough, and then nothing is read.</summary>
    /// <exception cref="InvalidDataException">The body is no message.</exception>
    public static async Task<byte[]?> TryReplaceAsync(string method, PipeReader body, CancellationToken gone)
    {
        var head = (await body.ReadAtLeastAsync(HeadBytes, gone)).Buffer;
        var length = ReadLength(head);
        if (length <= MessageBytesMax)
        {
            body.AdvanceTo(head.Start);
            return null;
        }

        body.AdvanceTo(head.GetPosition(HeadBytes));
        var field = method == OfActivity ? ActivityResponse.CompletionTokenFieldNumber : OrchestratorResponse.CompletionTokenFieldNumber;
        var token = await FindTextAsync(body, field, gone);
        var failure = new TaskFailureDetails
        {
            ErrorType = Refusals.TooLarge.Code,
            ErrorMessage = MachineCalls.DescribeTooLarge(length),
            IsNonRetriable = true,
        };
        return method == OfActivity
            ? Frame(new ActivityResponse { CompletionToken = token, FailureDetails = failure })
            : Frame(FailTurn(token, failure));
    }

    private static long ReadLength(ReadOnlySequence<byte> head) =>
        head.Length >= HeadBytes && head.Slice(0, HeadBytes).ToArray() is [0, .. var length]
            ? BinaryPrimitives.ReadUInt32BigEndian(length)
            : 0;

    private static OrchestratorResponse FailTurn(string token, TaskFailureDetails failure)
    {
        var end = new CompleteOrchestrationAction { OrchestrationStatus = OrchestrationStatus.Failed, FailureDetails = failure };
        return new OrchestratorResponse { CompletionToken = token, Actions = { new OrchestratorAction { CompleteOrchestration = end } } };
    }

    private static byte[] Frame(IMessage message)
    {
        var frame = new byte[HeadBytes + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - HeadBytes);
        message.WriteTo(frame.AsSpan(HeadBytes));
        return frame;
    }

    /// <summary>Reads a message to its end, and keeps only one field. The parser of protobuf would need all of it in memory.</summary>
    private static async Task<string> FindTextAsync(PipeReader body, int field, CancellationToken gone)
    {
        var text = "";
        while (await ReadVarintAsync(body, gone) is { } tag)
        {
            var type = WireFormat.GetTagWireType((uint)tag);
            if (type is not (WireFormat.WireType.Varint or WireFormat.WireType.LengthDelimited)
                || await ReadVarintAsync(body, gone) is not { } value)
            {
                throw new InvalidDataException("The result is no message of the protocol.");
            }

            var length = type == WireFormat.WireType.LengthDelimited ? value : 0;
            if (WireFormat.GetTagFieldNumber((uint)tag) == field && length is > 0 and <= TokenBytesMax)
            {
                var buffer = (await body.ReadAtLeastAsync((int)length, gone)).Buffer;
                text = Encoding.UTF8.GetString(buffer.Slice(0, Math.Min(length, buffer.Length)));
                body.AdvanceTo(buffer.Start);
            }

            await SkipAsync(body, length, gone);
        }

        return text;
    }

    /// <summary>Returns null at the end of the body.</summary>
    private static async Task<long?> ReadVarintAsync(PipeReader body, CancellationToken gone)
    {
        var buffer = (await body.ReadAtLeastAsync(VarintBytesMax, gone)).Buffer;
        var bytes = buffer.Slice(0, Math.Min(VarintBytesMax, buffer.Length)).ToArray();
        var length = Array.FindIndex(bytes, static one => one < 0x80) + 1;
        body.AdvanceTo(buffer.GetPosition(length));
        using var input = new CodedInputStream(bytes);
        return length == 0 ? null : input.ReadInt64();
    }

    private static async Task SkipAsync(PipeReader body, long length, CancellationToken gone)
    {
        while (length > 0)
        {
            var buffer = (await body.ReadAsync(gone)).Buffer;
            var skipped = Math.Min(length, buffer.Length);
            body.AdvanceTo(buffer.GetPosition(skipped));
            length -= skipped > 0 ? skipped : throw new InvalidDataException("The result ends too early.");
        }
    }
}
