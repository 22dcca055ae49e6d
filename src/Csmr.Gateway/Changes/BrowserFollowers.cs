using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;

namespace Csmr.Gateway.Changes;

/// <summary>
/// Lets web pages follow a store. Their <c>EventSource</c> cannot send a key, and a key in an address would end up in logs. So a page
/// exchanges its key for a cookie, which counts for the stream alone. The cookie holds the key, so it works at every gateway.
/// </summary>
internal static class BrowserFollowers
{
    public const string CookiePath = ChangeRoutes.Path + "/cookie";

    private const string CookieName = "csmr-changes";

    // Browsers drop a cookie above 4,096 bytes without an error. Some of them count its name and its attributes too.
    private const int ValueBytesMax = 4040;

    /// <summary>Adds what must happen before the caller is identified.</summary>
    public static void Use(IApplicationBuilder app, RestOptions options)
    {
        if (options.Origins.Count > 0)
        {
            app.UseWhen(
                static context => context.Request.Path.StartsWithSegments(ChangeRoutes.Path, StringComparison.Ordinal),
                changes => changes.UseCors(cors =>
                    cors.WithOrigins([.. options.Origins]).AllowAnyHeader().AllowAnyMethod().AllowCredentials()));
        }

        app.Use(static (context, next) =>
        {
            var request = context.Request;
            if (HttpMethods.IsGet(request.Method) && request.Path == ChangeRoutes.Path && request.Headers.Authorization.Count == 0
                && request.Cookies[CookieName] is { } credential)
            {
                request.Headers.Authorization = credential;
            }

            return next(context);
        });
    }

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost(CookiePath, static context =>
            SetAsync(context, context.Request.Headers.Authorization.ToString())).RequirePrincipal();

        // The key may have expired when a user signs out.
        routes.MapDelete(CookiePath, static context => SetAsync(context, "")).AllowUnauthenticated();
    }

    private static Task SetAsync(HttpContext context, string credential)
    {
        if (Uri.EscapeDataString(credential).Length > ValueBytesMax)
        {
            return ProblemWriter.WriteAsync(context, new Problem(
                ProblemTypes.InvalidRequest,
                $"The token needs more than the {ValueBytesMax} bytes of a cookie. "
                + "Use a library that sends it in a header, such as event-source-polyfill."));
        }

        // Each proxy appends its protocol, so the first one is the browser's.
        var protocol = context.Request.Headers["X-Forwarded-Proto"].ToString().Split(',', StringSplitOptions.TrimEntries)[0];
        var isSecure = context.Request.IsHttps || protocol.Equals(Uri.UriSchemeHttps, StringComparison.OrdinalIgnoreCase);

        // Without a path, the cookie belongs to the folder of this route, also behind a proxy with a prefix.
        context.Response.Cookies.Append(CookieName, credential, new CookieOptions
        {
            Path = null,
            HttpOnly = true,
            Secure = isSecure,
            SameSite = SameSiteMode.Strict,
            MaxAge = credential.Length == 0 ? TimeSpan.Zero : null,
        });
        (context.Response.StatusCode, context.Response.Headers.CacheControl) = (StatusCodes.Status204NoContent, "no-store");
        return Task.CompletedTask;
    }
}
