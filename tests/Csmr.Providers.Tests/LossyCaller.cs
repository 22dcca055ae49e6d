using System.Text.Json;
using Csmr.Client;

namespace Csmr.Providers.Tests;

/// <summary>Lets calls time out: before they are executed, afterwards, or so that they are executed at some later moment.</summary>
internal sealed class LossyCaller(ICsmrCaller cluster, Random random) : ICsmrCaller
{
    private readonly List<Func<Task>> _late = [];

    public bool IsLossy { get; set; } = true;

    public int LateCalls { get; private set; }

    /// <summary>Changes each answer. It plants defects.</summary>
    public Func<CallResult, CallResult> Change { get; init; } = static answer => answer;

    public JsonSerializerOptions SerializerOptions => cluster.SerializerOptions;

    public ICsmrCaller NewSession() => this;

    public async Task<CallResult> InvokeAsync(
        string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default)
    {
        if (_late.Count > 0 && random.Next(8) == 0)
        {
            await ExecuteLateAsync();
        }

        Task<CallResult> ExecuteAsync() => cluster.InvokeAsync(operation, arguments, options, cancellationToken);
        switch (IsLossy ? random.Next(10) : -1)
        {
            case 0 or 1 or 2 or 3 when operation == "get":
            case 0:
                throw new CsmrUnavailableException("not sent");
            case 1:
                await ExecuteAsync();
                break;
            case 2:
                _late.Add(ExecuteAsync);
                break;
            case 3:
                break;
            default:
                return Change(await ExecuteAsync());
        }

        throw random.Next(2) == 0
            ? new CsmrOutcomeUnknownException("no answer")
            : new CsmrCanceledException(Certainty.Unknown, cancellationToken);
    }

    public async Task FinishAsync()
    {
        while (_late.Count > 0)
        {
            await ExecuteLateAsync();
        }
    }

    private async Task ExecuteLateAsync()
    {
        var call = _late[random.Next(_late.Count)];
        _late.Remove(call);
        LateCalls++;
        try
        {
            await call();
        }
        catch (CsmrRefusedException)
        {
            // Its caller has given up.
        }
    }
}
