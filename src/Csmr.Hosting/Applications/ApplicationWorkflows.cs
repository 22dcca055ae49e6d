using Csmr.Client;
using Csmr.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Hosting.Applications;

/// <summary>Lets the task hub of an application call its server, which starts after the application's services are made.</summary>
internal sealed class ApplicationWorkflows(ApplicationServer server) : IWorkflowHost
{
    public WorkflowService? Workflows => Gateway.Workflows;

    public TimeProvider Time => Gateway.Time;

    private IWorkflowHost Gateway => field ??= server.Services.GetRequiredService<IWorkflowHost>();

    public Task<CallResult> CallAsync(string operation, byte[] arguments, bool waits, CancellationToken cancellationToken) =>
        Gateway.CallAsync(operation, arguments, waits, cancellationToken);

    public Task<bool> HasOtherBuildsAsync() => Gateway.HasOtherBuildsAsync();
}
