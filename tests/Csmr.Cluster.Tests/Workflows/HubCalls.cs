using System.Collections.Concurrent;
using System.Text;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Grains.Calls;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>Watches the calls that the task hubs of a cluster make.</summary>
internal sealed class HubCalls
{
    private readonly ConcurrentQueue<(string Operation, CsmrException Cause)> _failures = new();

    /// <summary>Gets the operation and the arguments of each call, before the hub makes it.</summary>
    public Action<string, string>? Calling { get; set; }

    public void Use(ISiloBuilder silo) => silo.Services.AddSingleton<IWorkflowHost>(
        services => new WatchedHost(this, ActivatorUtilities.CreateInstance<WorkflowHost>(services)));

    public Task UntilFailedAsync(string operation) =>
        Until.TrueAsync(() => _failures.Any(one => one.Operation == operation), $"a hub's call of {operation} has failed");

    public string DescribeFailures() =>
        string.Join('\n', _failures.CountBy(static one => $"{one.Operation}: {one.Cause.Code}: {one.Cause.Message}"));

    private sealed class WatchedHost(HubCalls calls, IWorkflowHost host) : IWorkflowHost
    {
        public WorkflowService? Workflows => host.Workflows;

        public TimeProvider Time => host.Time;

        public Task<bool> HasOtherBuildsAsync() => host.HasOtherBuildsAsync();

        public async Task<CallResult> CallAsync(string operation, byte[] arguments, bool waits, CancellationToken cancellationToken)
        {
            calls.Calling?.Invoke(operation, Encoding.UTF8.GetString(arguments));
            try
            {
                return await host.CallAsync(operation, arguments, waits, cancellationToken);
            }
            catch (CsmrException failure)
            {
                calls._failures.Enqueue((operation, failure));
                throw;
            }
        }
    }
}
