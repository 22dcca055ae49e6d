using Csmr.Client;

namespace Shop;

/// <summary>The job that an order leaves.</summary>
public sealed record Parcel(string Customer, string Item, int Count);

/// <summary>Ships a parcel. The job ends in the same transaction, so no crash ships it twice.</summary>
public sealed class Shipping : IJobHandler<Parcel>
{
    public Task HandleAsync(CsmrJob<Parcel> job, CancellationToken cancellationToken) =>
        job.CompleteAsync(steps => steps.Call("ship", "ship", new { key = job.Body.Item, count = job.Body.Count }), cancellationToken);
}
