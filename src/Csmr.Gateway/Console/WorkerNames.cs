using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Console;

/// <summary>Names the workers that call over HTTP: by their header, or else by their address.</summary>
internal static class WorkerNames
{
    public static void Use(IApplicationBuilder app, Plan plan)
    {
        var isWork = CallingWorker.CreateStepTest(plan);
        var work = plan.Operations.Where(operation => operation.Steps.Any(isWork))
            .ToHashSet<OperationPlan?>(ReferenceEqualityComparer.Instance);
        if (work.Count > 0)
        {
            app.Use((context, next) => IsWorker(context) ? ServeAsync(context, next) : next(context));
        }

        // The route of transactions does not tell their steps.
        bool IsWorker(HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<OperationPlan>() is { } operation
            ? work.Contains(operation)
            : context.Request.Headers.ContainsKey(WorkerName.Header);
    }

    public static async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        var given = context.Request.Headers[WorkerName.Header].ToString();
        var address = context.Connection.RemoteIpAddress;
        address = address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;
        CallingWorker.Name = given.Length > 0 ? given : address?.ToString();
        await next(context);
    }
}
