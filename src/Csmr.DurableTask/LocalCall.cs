using Grpc.Core;

namespace Csmr.DurableTask;

/// <summary>One call within the process. It ends as a call over the network does: with an <see cref="RpcException"/>.</summary>
internal sealed class LocalCall(IMethod method, Grpc.Core.CallOptions options) : ServerCallContext
{
    private readonly TaskCompletionSource _cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationToken _gone;

    protected override string MethodCore => method.FullName;

    protected override string HostCore => "";

    protected override string PeerCore => "";

    protected override DateTime DeadlineCore => DateTime.MaxValue;

    protected override Metadata RequestHeadersCore => Metadata.Empty;

    protected override CancellationToken CancellationTokenCore => _gone;

    protected override Metadata ResponseTrailersCore => [];

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override AuthContext AuthContextCore => new(null, []);

    public void Cancel() => _cancelled.TrySetResult();

    /// <summary>Runs the service's method outside of the caller's context.</summary>
    public Task<T> RunAsync<T>(Func<Task<T>> serve) => Task.Run(async () =>
    {
        using var source = CancellationTokenSource.CreateLinkedTokenSource(options.CancellationToken);
        _gone = source.Token;
        try
        {
            var serving = serve();
            if (await Task.WhenAny(serving, _cancelled.Task) != serving)
            {
                await source.CancelAsync();
            }

            return await serving;
        }
        catch (OperationCanceledException cause)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "The caller waits no longer.", cause));
        }
    });

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException("The task hub makes no calls of gRPC.");
}
