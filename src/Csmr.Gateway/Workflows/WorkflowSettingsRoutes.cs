using System.Text;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Client.Hosting;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Status;

namespace Csmr.Gateway.Workflows;

/// <summary>The routes for the settings of workflows that an operator can change while the service runs.</summary>
internal sealed class WorkflowSettingsRoutes(IWorkflowHost host)
{
    private static readonly (string, JsonValueKind)[] Members =
        [("keepSeconds", JsonValueKind.Number), ("historyBytesMax", JsonValueKind.Number)];

    // All keys have the same settings.
    private static readonly byte[] AnyKey = """{"key":"any"}"""u8.ToArray();

    public void Map(IEndpointRouteBuilder cluster)
    {
        cluster.MapRead("/workflows/settings", host.Guard(ShowAsync));
        cluster.MapPost("/workflows/settings", host.Guard(ChangeAsync));
    }

    private async Task ShowAsync(HttpContext context)
    {
        var settings = await host.CallAsync("get-settings", AnyKey);
        await JsonAnswer.WriteRecordAsync(context, StatusJson.Read<WorkflowSettingsAnswer>(settings.Result));
    }

    private async Task ChangeAsync(HttpContext context)
    {
        if (await JsonBody.ReadAsync(context, Members, static body => Encoding.UTF8.GetBytes(body.GetRawText())) is { } arguments)
        {
            await host.CallAsync("configure", arguments);
            await ShowAsync(context);
        }
    }
}
