using System.Globalization;
using Csmr.Composition.Plans;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;

namespace Csmr.Gateway.OpenApi;

/// <summary>Creates the OpenAPI document from the current plan. The routes are created at run time, so no methods describe them.</summary>
/// <param name="shown">The plan.</param>
/// <param name="options">The limits for the descriptions.</param>
internal sealed class CompositionDocument(ShownPlan shown, RestOptions options) : IDocumentFilter
{
    /// <summary>The document's name in its path.</summary>
    public const string Name = "v1";

    public void Apply(OpenApiDocument swaggerDoc, DocumentFilterContext context)
    {
        var plan = shown.Plan!;
        swaggerDoc.Info = CreateInfo(plan, options);

        // Relative to the document's address, because a proxy may serve the gateway below a path of its own.
        swaggerDoc.Servers = [new OpenApiServer { Url = "..", Description = "The server of this document. All servers serve the same operations." }];
        swaggerDoc.Tags = CreateTags(plan);
        swaggerDoc.Paths = [];
        SharedParts.AddTo(swaggerDoc, options);
        OperationPaths.AddTo(swaggerDoc, plan);
        TransactionPath.AddTo(swaggerDoc, plan);
        ChangePath.AddTo(swaggerDoc, plan);
        StatusSchemas.AddTo(swaggerDoc);
        StatusPaths.AddTo(swaggerDoc, plan);
    }

    private static OpenApiInfo CreateInfo(Plan plan, RestOptions options) => new()
    {
        Title = plan.Name,
        Version = plan.Version.ToString(CultureInfo.InvariantCulture),
        Description =
            $"The operations of the composition `{plan.Name}`. They are replicated and linearizable, with the durability that each group declares.\n\n"
            + $"A request's body is a JSON object with named arguments, of at most {options.BodyBytesMax} bytes. Unknown arguments are refused. "
            + "An answer is `{\"result\": …}`, possibly with further fields.\n\n"
            + $"A call with the header `{HeaderNames.IdempotencyKey}` is not executed again if you retry it while its answer is kept. Every error is "
            + "`application/problem+json`. Its member `outcome` says whether the call was executed. After status 504 this is unknown: "
            + "retry the call with the same key.\n\n"
            + "Integers have 64 bits (`format: int64`). JavaScript and other languages with floating-point numbers read them exactly only up to 2^53. "
            + "There, read larger integers as text or as big integers.",
    };

    private static HashSet<OpenApiTag> CreateTags(Plan plan)
    {
        var tags = plan.Operations
            .Select(static operation => operation.Service)
            .Distinct(StringComparer.Ordinal)
            .Select(static service => new OpenApiTag { Name = service, Description = $"The operations of the exposed service `{service}`." })
            .ToHashSet();
        if (plan.AllowsTransactions)
        {
            tags.Add(new OpenApiTag { Name = TransactionPath.Tag, Description = "Several operations, all or none." });
        }

        if (plan.Followed.Count > 0)
        {
            tags.Add(new OpenApiTag { Name = ChangePath.Tag, Description = "Every change of a store, in order." });
        }

        tags.Add(new OpenApiTag { Name = StatusPaths.ClusterTag, Description = "The composition, its groups and replicas." });
        tags.Add(new OpenApiTag { Name = StatusPaths.HealthTag, Description = "Health checks for an orchestrator." });
        return tags;
    }
}

/// <summary>The plan of the document that is being made. The generator passes no arguments to its filters.</summary>
internal sealed class ShownPlan
{
    public Plan? Plan { get; set; }
}
