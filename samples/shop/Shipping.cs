using Csmr.Client;

namespace Shop;

/// <summary>The job that an order leaves.</summary>
public sealed record Parcel(string Customer, string Item, int Count, string? Order = null);

/// <summary>Ships a parcel. The job ends in the same transaction, so no crash ships it twice.</summary>
public sealed class Shipping : IJobHandler<Parcel>
{
    public Task HandleAsync(CsmrJob<Parcel> job, CancellationToken cancellationToken) =>
        job.CompleteAsync(steps => AddSteps(steps, job.Body), cancellationToken);

    private static void AddSteps(CsmrTransaction steps, Parcel parcel)
    {
        steps.Call("ship", "ship", new { key = parcel.Item, count = parcel.Count });
        if (parcel.Order is { } order)
        {
            steps.Call("order", "mark-shipped", new { key = order });
        }
    }
}
