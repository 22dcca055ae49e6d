using System.Reflection;
using System.Threading.Channels;
using Csmr.TaskHub;
using Grpc.Core;

namespace Csmr.DurableTask;

/// <summary>Passes the SDK's calls to a service in the same process, as objects.</summary>
internal sealed class LocalInvoker(Func<TaskHubService> getService) : CallInvoker
{
    private static readonly Dictionary<string, MethodInfo> Methods =
        typeof(TaskHubService).GetMethods().Where(static method => method.GetParameters().Length >= 2)
            .ToDictionary(static method => method.Name);

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, Grpc.Core.CallOptions options, TRequest request)
    {
        var call = new LocalCall(method, options);
        var answer = call.RunAsync(() => (Task<TResponse>)ServeAsync(method, request, call));
        return new(answer, Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => Metadata.Empty, call.Cancel);
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, Grpc.Core.CallOptions options, TRequest request)
    {
        var call = new LocalCall(method, options);
        var stream = new LocalStream<TResponse>();
        stream.EndWith(call.RunAsync(async () =>
        {
            await ServeAsync(method, request, stream, call).ConfigureAwait(false);
            return true;
        }));
        return new(stream, Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => Metadata.Empty, call.Cancel);
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, Grpc.Core.CallOptions options, TRequest request) => throw Unused();

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, Grpc.Core.CallOptions options) => throw Unused();

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, Grpc.Core.CallOptions options) => throw Unused();

    private static NotSupportedException Unused() => new("The SDK of Durable Task makes no such calls.");

    private Task ServeAsync(IMethod method, params object[] arguments) => Methods.TryGetValue(method.Name, out var served)
        ? (Task)served.Invoke(getService(), BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null)!
        : throw new RpcException(new Status(StatusCode.Unimplemented, $"CSMR does not serve {method.FullName}."));

    private sealed class LocalStream<T> : IServerStreamWriter<T>, IAsyncStreamReader<T>
    {
        private readonly Channel<T> _items = Channel.CreateUnbounded<T>();
        private Task _ended = Task.CompletedTask;

        public WriteOptions? WriteOptions { get; set; }

        public T Current { get; private set; } = default!;

        public void EndWith(Task call) => _ended = EndAsync(call);

        public Task WriteAsync(T message) => _items.Writer.WriteAsync(message).AsTask();

        public Task WriteAsync(T message, CancellationToken cancellationToken) => WriteAsync(message);

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (await _items.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false) && _items.Reader.TryRead(out var next))
            {
                Current = next;
                return true;
            }

            await _ended.WaitAsync(cancellationToken).ConfigureAwait(false);
            return false;
        }

        private async Task EndAsync(Task call)
        {
            try
            {
                await call.WaitAsync(CancellationToken.None).ConfigureAwait(false);
            }
            finally
            {
                _items.Writer.Complete();
            }
        }
    }
}
