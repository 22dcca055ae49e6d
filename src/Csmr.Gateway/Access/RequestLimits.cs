using System.Net;
using System.Threading.RateLimiting;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;
using Microsoft.AspNetCore.RateLimiting;

namespace Csmr.Gateway.Access;

/// <summary>
/// Limits the number of simultaneous requests, and the requests of one client per second. Further requests get status 429. Some routes have no limits
/// (<see cref="DisableRateLimitingAttribute"/>). ASP.NET's own middleware allocates five objects per request, a tenth of all allocations (docs/inside/performance.md).
/// </summary>
/// <param name="next">The next middleware.</param>
/// <param name="options">The limits.</param>
internal sealed class RequestLimits(RequestDelegate next, RestOptions options)
{
    private const int RetryAfterMs = 1000;

    private readonly PartitionedRateLimiter<HttpContext>? _rate = options.RequestsPerSecondMax > 0 ? CreateRateLimiter(options.RequestsPerSecondMax) : null;
    private int _served;

    public Task InvokeAsync(HttpContext context)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<DisableRateLimitingAttribute>() is not null)
        {
            return next(context);
        }

        if (_rate is not null && !IsWithin(_rate, context))
        {
            return RefuseAsync(context, ProblemTypes.TooManyRequests, "This client has exceeded its number of requests per second.");
        }

        if (Interlocked.Increment(ref _served) <= options.RequestsAtOnceMax)
        {
            return ServeAsync(context);
        }

        // A refused request does not count as served, even while its answer is being sent. Otherwise many refused requests could block all others.
        Interlocked.Decrement(ref _served);
        return RefuseAsync(context, ProblemTypes.Overloaded, "This server already serves its maximum number of simultaneous requests.");
    }

    private static bool IsWithin(PartitionedRateLimiter<HttpContext> rate, HttpContext context)
    {
        using var lease = rate.AttemptAcquire(context);
        return lease.IsAcquired;
    }

    private static Task RefuseAsync(HttpContext context, ProblemType type, string detail)
    {
        RestMeter.Refused(type.Slug);
        return ProblemWriter.WriteAsync(context, new Problem(type, detail) { Outcome = Certainty.NotDone, RetryAfterMs = RetryAfterMs });
    }

    // A client is identified by its principal if it has one, otherwise by its address.
    private static PartitionedRateLimiter<HttpContext> CreateRateLimiter(int perSecond) => PartitionedRateLimiter.Create<HttpContext, Client>(context =>
    {
        var id = context.Features.Get<CallerIdentity>()?.Principal?.Id;
        return RateLimitPartition.GetTokenBucketLimiter(new Client(id, id is null ? context.Connection.RemoteIpAddress : null), _ => new TokenBucketRateLimiterOptions
        {
            TokenLimit = perSecond,
            TokensPerPeriod = perSecond,
            ReplenishmentPeriod = TimeSpan.FromSeconds(1),
            QueueLimit = 0,
        });
    });

    private async Task ServeAsync(HttpContext context)
    {
        try
        {
            await next(context);
        }
        finally
        {
            Interlocked.Decrement(ref _served);
        }
    }

    private readonly record struct Client(string? Id, IPAddress? Address);
}
