using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>
/// WF11: sends a turn with a history that is encoded already. Protobuf would encode each past event anew for each turn, which is most of
/// the cost of a long workflow. The fields of a message may come in any order, so the history can follow the others.
/// </summary>
internal static class EncodedTurns
{
    private static readonly ConditionalWeakTable<WorkItem, StrongBox<ReadOnlyMemory<byte>>> Histories = [];

    /// <summary>Gives a work item its history. Only a server that <see cref="Bind"/> has set up sends it.</summary>
    public static void Attach(WorkItem item, ReadOnlyMemory<byte> encoded) => Histories.Add(item, new(encoded));

    /// <summary>Binds the methods of the service as its generated code does, with this way to write work items.</summary>
    public static void Bind(ServiceBinderBase binder, TaskHubSidecarService.TaskHubSidecarServiceBase service) =>
        TaskHubSidecarService.BindService(new Binder(binder), service);

    private static void Write(WorkItem item, SerializationContext context)
    {
        var past = Histories.TryGetValue(item, out var attached) ? attached.Value : default;
        var head = past.IsEmpty ? item.ToByteArray() : EncodeHead(item, past.Length);
        context.SetPayloadLength(head.Length + past.Length);
        var output = context.GetBufferWriter();
        output.Write(head);
        output.Write(past.Span);
        context.Complete();
    }

    private static byte[] EncodeHead(WorkItem item, int pastBytes)
    {
        using var head = new MemoryStream();
        using (var output = new CodedOutputStream(head, leaveOpen: true))
        {
            new WorkItem { CompletionToken = item.CompletionToken }.WriteTo(output);
            output.WriteTag(WorkItem.OrchestratorRequestFieldNumber, WireFormat.WireType.LengthDelimited);
            output.WriteLength(item.OrchestratorRequest.CalculateSize() + pastBytes);
            item.OrchestratorRequest.WriteTo(output);
        }

        return head.ToArray();
    }

    private sealed class Binder(ServiceBinderBase inner) : ServiceBinderBase
    {
        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) => inner.AddMethod(method, handler);

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler)
        {
            if (method.ResponseMarshaller is Marshaller<WorkItem> usual)
            {
                var own = (Marshaller<TResponse>)(object)Marshallers.Create(Write, usual.ContextualDeserializer);
                method = new Method<TRequest, TResponse>(method.Type, method.ServiceName, method.Name, method.RequestMarshaller, own);
            }

            inner.AddMethod(method, handler);
        }
    }
}
