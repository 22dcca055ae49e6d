using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Status;

/// <summary>The routes that list the operations and show the replicas that a call would reach (𝒪, R(x) and R(x, a) of the model).</summary>
internal static class OperationRoutes
{
    public const string ListPath = "/v1/operations";

    public static void Map(IEndpointRouteBuilder routes, Plan plan, IInvoker invoker)
    {
        var index = new OperationIndex(plan);
        routes.MapRead(ListPath, context => JsonAnswer.WriteAsync(context, context.Limit(plan, invoker.Describe()))).RequirePrincipal();
        routes.MapRead("/v1/operations/{operation}/replicas", context => AnswerReplicasAsync(context, index)).RequirePrincipal();
    }

    private static Task AnswerReplicasAsync(HttpContext context, OperationIndex index)
    {
        var name = RequestedNames.FromPath(context, "operation");
        var operation = index.Find(name);
        if (operation is null)
        {
            return ProblemWriter.WriteAsync(context, Problem.OfUnknownOperation(context.Limit(index.Plan), service: null, name));
        }

        if (context.FindLimitedCaller() is { } caller && !caller.MayCall(operation) && !caller.MayAdminister(AdministrationArea.Status))
        {
            var needed = $"call {operation.FullName}, or administer {AdministrationArea.Status}";
            var audit = context.RequestServices.GetService<AuditLog>();
            return AccessMiddleware.RefuseAsync(context, AccessMiddleware.CreateRefusal(caller, needed), needed, audit);
        }

        if (operation.RemovedReason is { } reason)
        {
            return ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.RemovedOperation, $"The operation '{name}' was removed: {reason}"));
        }

        if (!QueryArguments.TryRead(context.Request.Query, operation.Parameters, out var arguments, out var problem))
        {
            return ProblemWriter.WriteAsync(context, problem);
        }

        return JsonAnswer.WriteRecordAsync(context, ReplicationSets.Of(index.Plan, operation, arguments));
    }
}
