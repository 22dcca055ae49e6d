using System.Globalization;
using System.Text;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Status;
using Csmr.Grains.Upgrades;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.Swagger;

namespace Csmr.Gateway.OpenApi;

/// <summary>Serves the OpenAPI document and the web page that displays it.</summary>
internal static class OpenApiRoutes
{
    public const string Path = $"/openapi/{CompositionDocument.Name}.json";

    private const int KeptDocumentsMax = 8;

    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<ShownPlan>();
        services.AddEndpointsApiExplorer();
        services.AddSwaggerGen(generator =>
        {
            generator.SwaggerDoc(CompositionDocument.Name, new OpenApiInfo());

            // The routes of the host application are not part of the composition.
            generator.DocInclusionPredicate(static (_, _) => false);
            generator.DocumentFilter<CompositionDocument>();
        });
    }

    public static void Map(WebApplication app, RestOptions options, string title)
    {
        var provider = app.Services.GetRequiredService<ISwaggerProvider>();
        var upgrade = app.Services.GetService<IClusterUpgrade>();
        var served = app.Services.GetRequiredService<ServedPlan>();
        var shown = app.Services.GetRequiredService<ShownPlan>();
        var gate = new Lock();
        var texts = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        app.MapRead(Path, context =>
        {
            // The operations differ between callers, and an upgrade enables more of them.
            var plan = context.Limit(upgrade?.Offered ?? served.Plan);
            var operations = string.Join(' ', plan.Operations.Select(static operation => operation.FullName));
            lock (gate)
            {
                if (!texts.TryGetValue(operations, out var text))
                {
                    if (texts.Count == KeptDocumentsMax)
                    {
                        texts.Clear();
                    }

                    shown.Plan = plan;
                    text = Write(provider.GetSwagger(CompositionDocument.Name));
                    texts.Add(operations, text);
                }

                return JsonAnswer.WriteAsync(context, text);
            }
        }).RequirePrincipal();
        ApiPage.Map(app, options, title);
    }

    private static byte[] Write(OpenApiDocument document)
    {
        using var text = new StringWriter { NewLine = "\n" };
        document.SerializeAs(OpenApiSpecVersion.OpenApi3_0, new OpenApiJsonWriter(text));
        return Encoding.UTF8.GetBytes(EscapeControls(text.ToString()));
    }

    /// <summary>Escapes control characters. The library's writer does not escape all of them, and JSON allows them only as white space.</summary>
    private static string EscapeControls(string json)
    {
        var output = new StringBuilder(json.Length);
        foreach (var character in json)
        {
            _ = character < ' ' && character != '\n' ? output.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}") : output.Append(character);
        }

        return output.ToString();
    }
}
