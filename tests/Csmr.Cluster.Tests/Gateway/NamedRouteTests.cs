using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Gateway.Checkpoints;
using Csmr.Gateway.Console;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Status;
using Csmr.Gateway.Workflows;
using Csmr.Harness;
using Csmr.Services;
using Csmr.TestKit.Checking;
using Csmr.TestKit.Documents;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Csmr.Cluster.Tests.Gateway;

/// <summary>The pages name only routes that are served.</summary>
public sealed partial class NamedRouteTests(RestHost host) : IClassFixture<RestHost>
{
    // Other parts of the server add these to the gateway's routes.
    private static readonly string[] ServedElsewhere = ["/metrics", "/orleans", "/swagger"];

    [Fact]
    public void Routes_OfThePages_AreServed()
    {
        var served = Served().ToArray();
        var operations = Operations().ToHashSet(StringComparer.Ordinal);
        var named = DocumentPage.All.SelectMany(static page => page.Code)
            .SelectMany(static code => Route().Matches(code.Text).Select(route => (code.Place, Method: route.Groups["method"].Value, Path: route.Groups["path"].Value)))
            .ToArray();

        Assert.True(named.Length > 50, $"The pages name {named.Length} routes.");
        Offenders.None(named.Where(route => !ServedElsewhere.Contains(route.Path)
            && !IsOperation(route.Method, route.Path, operations)
            && !served.Any(endpoint => (route.Method.Length == 0 || endpoint.Methods?.Contains(route.Method) != false) && Fits(route.Path, endpoint.Segments)))
            .Select(static route => $"{route.Place}: {route.Method} {route.Path}"));
    }

    private IEnumerable<(string[] Segments, IReadOnlyList<string>? Methods)> Served()
    {
        // The gateway has these if its cluster can be upgraded, and tells its history.
        IEndpointRouteBuilder upgrade = WebApplication.CreateSlimBuilder().Build();
        UpgradeRoutes.Map(upgrade, null!, null!);
        BackupRoutes.Map(upgrade, null!);
        UpkeepRoutes.Map(upgrade, null!, null!);
        RowRoutes.Map(upgrade, null!);
        EraseRoute.Map(upgrade, null!);
        DeleteKeyRoute.Map(upgrade, null!);
        MessageRoutes.Map(upgrade, host.Plan, null!);
        new WorkflowRoutes(null!).Map(upgrade);
        ConsoleRoutes.Map(upgrade, host.Plan, null!, null!, null!, null!, new RestOptions(), TimeProvider.System);
        DataRoutes.Map(upgrade, host.Plan, null!, null!, new RestOptions());
        return host.Endpoints.Concat(upgrade.DataSources.SelectMany(static source => source.Endpoints)).OfType<RouteEndpoint>()
            .Select(static endpoint => (endpoint.RoutePattern.RawText!.Trim('/').Split('/'), endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods));
    }

    /// <summary>A page may leave the end of a route out: <c>/v1/operations…</c>, or <c>/health</c> for all that is below it.</summary>
    private static bool Fits(string path, string[] served)
    {
        var segments = path.TrimEnd('…').Trim('/').Split('/');
        return (segments.Length == served.Length || path.EndsWith('…') || segments.Length == 1)
            && segments.Length <= served.Length
            && segments.Zip(served).All(static pair => pair.Second.StartsWith('{') || string.Equals(pair.First, pair.Second, StringComparison.OrdinalIgnoreCase));
    }

    private static bool IsOperation(string method, string path, HashSet<string> operations) =>
        method is "" or "POST"
        && path.Trim('/').Split('/') is ["v1", _] or ["v1", "services", _, _]
        && path[(path.LastIndexOf('/') + 1)..] is var name
        && (name is "{operation}" or "OPERATION" || operations.Contains(name));

    // The machines declare them, those of the samples too, and manifests of samples and pages compose and rename them.
    private static IEnumerable<string> Operations() =>
    [
        .. ShippedMachines.All.SelectMany(static machine => machine.Definition.Operations).Select(static operation => operation.Name),
        .. Repository.Files().Where(static file => file.StartsWith("samples/", StringComparison.Ordinal) && file.EndsWith(".cs", StringComparison.Ordinal))
            .SelectMany(static file => Declared().Matches(File.ReadAllText(Repository.At(file)))).Select(static name => name.Groups["name"].Value),
        "find-order-by-status", "count-order-by-status", // of the shop's index
        "get-workflow",
        .. Directory.EnumerateFiles(Repository.At("samples/shop"), "*.cs")
            .SelectMany(static file => Method().Matches(File.ReadAllText(file)))
            .Select(static name => JsonNamingPolicy.KebabCaseLower.ConvertName(name.Groups["name"].Value)),
        .. Directory.EnumerateFiles(Repository.At("samples"), "*.yaml", SearchOption.AllDirectories)
            .Concat(Directory.EnumerateFiles(Repository.At("templates"), "*.yaml", SearchOption.AllDirectories)).Select(File.ReadAllText)
            .Concat(DocumentPage.All.SelectMany(static page => page.Blocks).Where(static block => block.Language is "yaml" or "sh").Select(static block => block.Text))
            .SelectMany(static manifest => Name().Matches(manifest)).Select(static name => name.Groups["name"].Value),
    ];

    // Alone, behind a method, or behind the name of a host.
    [GeneratedRegex(@"((?<method>GET|HEAD|POST|PUT|DELETE|PATCH) |(?<=(^|[\s""'({\[])|:\d{2,5}|\$\w+|\w\.\w+))(?<path>/(v1|health|metrics|openapi|swagger|orleans)\b[\w/{}.-]*(?<!\.)…?)", RegexOptions.ExplicitCapture)]
    private static partial Regex Route();

    [GeneratedRegex(@"(^\s+|: |[{,] ?)(?<name>[a-z][\w-]*)(?=:|[,}])", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Name();

    [GeneratedRegex("""\bName = "(?<name>[\w-]+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Declared();

    // Of an entity.
    [GeneratedRegex(@"^    public (static )?\S+ (?<name>\w+)\(", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Method();
}
