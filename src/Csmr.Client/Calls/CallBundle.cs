namespace Csmr.Client;

/// <summary>
/// The binary encoding of batched calls and their answers. Orleans' serializer would need more time for a message of types with so many members than the
/// client needs for the rest of the call (docs/inside/performance.md).
/// </summary>
public static class CallBundle
{
    private const byte FormatVersion = 1;
    private const int HasAge = 2;

    /// <summary>Encodes calls.</summary>
    /// <param name="requests">The calls.</param>
    /// <returns>The bytes.</returns>
    public static byte[] PackRequests(IReadOnlyCollection<InvocationRequest> requests)
    {
        var writer = WireWriter.Begin();
        writer.Byte(FormatVersion);
        writer.VarUInt((uint)requests.Count);
        foreach (var request in requests)
        {
            writer.String(request.Operation);
            writer.Bytes(request.Arguments);
            Write(writer, request.IdempotencyKey);
            Write(writer, request.Session);
            writer.VarInt(request.Sequence);
            writer.VarInt(request.AcknowledgedBelow);
            writer.VarInt(request.ExpiresAtMs);
            writer.VarInt(request.TimeoutMs);
            Write(writer, request.Service);
            WriteFlags(writer, request.IsExplained, request.AgeMsMax);
        }

        return writer.Finish();
    }

    /// <summary>Decodes calls.</summary>
    /// <param name="packed">The bytes that <see cref="PackRequests"/> returned.</param>
    /// <returns>The calls.</returns>
    /// <exception cref="WireFormatException">The bytes are damaged or of another version.</exception>
    public static InvocationRequest[] ReadRequests(ReadOnlyMemory<byte> packed)
    {
        var reader = Open(packed);
        var requests = new InvocationRequest[reader.Count(10)];
        for (var i = 0; i < requests.Length; i++)
        {
            bool isExplained;
            requests[i] = new InvocationRequest
            {
                Operation = reader.String(),
                Arguments = reader.Bytes().ToArray(),
                IdempotencyKey = ReadText(ref reader),
                Session = ReadText(ref reader),
                Sequence = reader.VarInt(),
                AcknowledgedBelow = reader.VarInt(),
                ExpiresAtMs = reader.VarInt(),
                TimeoutMs = ReadInt(ref reader),
                Service = ReadText(ref reader),
                AgeMsMax = (int)Math.Min(ReadFlags(ref reader, out isExplained), int.MaxValue),
                IsExplained = isExplained,
            };
        }

        reader.End();
        return requests;
    }

    /// <summary>Encodes answers.</summary>
    /// <param name="answers">Answers, each with the position of its call in the batch.</param>
    /// <returns>The bytes.</returns>
    public static byte[] PackReplies(IReadOnlyCollection<(int Position, InvocationReply Reply)> answers)
    {
        var writer = WireWriter.Begin();
        writer.Byte(FormatVersion);
        writer.VarUInt((uint)answers.Count);
        foreach (var (position, reply) in answers)
        {
            writer.VarInt(position);
            writer.Byte((byte)reply.Status);
            writer.Byte((byte)reply.Certainty);
            writer.Bytes(reply.Body);
            writer.String(reply.Code);
            writer.String(reply.Message);
            Write(writer, reply.Argument);
            writer.String(reply.RequestId);
            WriteFlags(writer, reply.IsReplayed, reply.AgeMs);
            writer.VarInt(reply.RetryAfterMs);
            writer.VarUInt((uint)reply.Steps.Length);
            foreach (var step in reply.Steps)
            {
                writer.String(step.Step);
                writer.String(step.Group);
                writer.VarInt(step.Slot);
                writer.String(step.State);
                writer.String(step.Call);
                writer.Bytes(step.Answer);
                writer.String(step.Code);
                writer.String(step.Detail);
            }

            if (reply.Status == CallStatus.Expired)
            {
                writer.VarInt(reply.GroupTimeMs);
                writer.Bool(reply.MayStampAgain);
            }
        }

        return writer.Finish();
    }

    /// <summary>Decodes answers.</summary>
    /// <param name="packed">The bytes that <see cref="PackReplies"/> returned.</param>
    /// <returns>The answers, each with the position of its call in the batch.</returns>
    /// <exception cref="WireFormatException">The bytes are damaged or of another version.</exception>
    public static (int Position, InvocationReply Reply)[] ReadReplies(ReadOnlyMemory<byte> packed)
    {
        var reader = Open(packed);
        var answers = new (int, InvocationReply)[reader.Count(11)];
        for (var i = 0; i < answers.Length; i++)
        {
            var (position, status) = (ReadInt(ref reader), (CallStatus)reader.Byte());
            bool isReplayed;
            answers[i] = (position, new InvocationReply
            {
                Status = status,
                Certainty = (Certainty)reader.Byte(),
                Body = reader.Bytes().ToArray(),
                Code = reader.String(),
                Message = reader.String(),
                Argument = ReadText(ref reader),
                RequestId = reader.String(),
                AgeMs = ReadFlags(ref reader, out isReplayed),
                IsReplayed = isReplayed,
                RetryAfterMs = ReadInt(ref reader),
                Steps = ReadSteps(ref reader),
                GroupTimeMs = status == CallStatus.Expired ? reader.VarInt() : 0,
                MayStampAgain = status == CallStatus.Expired && reader.Bool(),
            });
        }

        reader.End();
        return answers;
    }

    private static StepReply[] ReadSteps(ref WireReader reader)
    {
        var steps = new StepReply[reader.Count(8)];
        for (var i = 0; i < steps.Length; i++)
        {
            steps[i] = new StepReply
            {
                Step = reader.String(),
                Group = reader.String(),
                Slot = reader.VarInt(),
                State = reader.String(),
                Call = reader.String(),
                Answer = reader.Bytes().ToArray(),
                Code = reader.String(),
                Detail = reader.String(),
            };
        }

        return steps;
    }

    // Without an age, this byte is a Boolean, as in every version of the format. Only a peer that uses ages needs to know the second flag.
    private static void WriteFlags(WireWriter writer, bool flag, long ageMs)
    {
        writer.Byte((byte)((flag ? 1 : 0) | (ageMs > 0 ? HasAge : 0)));
        if (ageMs > 0)
        {
            writer.VarInt(ageMs);
        }
    }

    private static long ReadFlags(ref WireReader reader, out bool flag)
    {
        var flags = reader.Byte();
        flag = (flags & 1) != 0;
        return flags switch
        {
            <= 1 => 0,
            <= (HasAge | 1) => reader.VarInt() is > 0 and var ageMs ? ageMs : throw new WireFormatException("an age is out of range"),
            _ => throw new WireFormatException($"unknown flags {flags} of a call"),
        };
    }

    private static void Write(WireWriter writer, string? text)
    {
        writer.Bool(text is not null);
        if (text is not null)
        {
            writer.String(text);
        }
    }

    private static string? ReadText(ref WireReader reader) => reader.Bool() ? reader.String() : null;

    private static int ReadInt(ref WireReader reader)
    {
        var number = reader.VarInt();
        return number == (int)number ? (int)number : throw new WireFormatException($"{number} is out of range");
    }

    private static WireReader Open(ReadOnlyMemory<byte> packed)
    {
        var reader = new WireReader(packed);
        var version = reader.Byte();
        return version == FormatVersion ? reader : throw new WireFormatException($"unknown format {version} of calls");
    }
}
