using Csmr.DurableTask;
using Microsoft.DurableTask;

namespace Shop;

/// <summary>Charges the card, waits three days for the warehouse, and else refunds. Its id is the key of the order.</summary>
public sealed class Fulfil : TaskOrchestrator<Payment, string>
{
    private static readonly TimeSpan TimeToPack = TimeSpan.FromDays(3);

    private static readonly TaskOptions FewTries = TaskOptions.FromRetryPolicy(new RetryPolicy(4, TimeSpan.FromSeconds(2), 2));
    private static readonly TaskOptions ManyTries =
        TaskOptions.FromRetryPolicy(new RetryPolicy(100, TimeSpan.FromSeconds(2), 2, maxRetryInterval: TimeSpan.FromHours(1)));

    public override async Task<string> RunAsync(TaskOrchestrationContext context, Payment input)
    {
        // Each call of the shop happens exactly once. An activity runs at least once.
        var shop = context.Service<ICheckoutCalls>();
        var isCharged = await ChargeAsync(context, input);
        if (isCharged == true)
        {
            await context.Service<ICustomerOrderCalls>().MarkChargedAsync(input.Order);
            context.SetCustomStatus("waits for the warehouse");
            await WaitForWarehouseAsync(context);
        }

        // One step decides, so an order that is packed in the last moment is not refunded.
        if (await shop.ShipOrCancelAsync(input.Order, input.Item))
        {
            return "shipped";
        }

        if (isCharged == false)
        {
            return "declined";
        }

        await context.CallActivityAsync(nameof(RefundCard), input, ManyTries);
        return "refunded";
    }

    /// <summary>Returns null if the provider has given no answer. It may have charged the card.</summary>
    private static async Task<bool?> ChargeAsync(TaskOrchestrationContext context, Payment payment)
    {
        try
        {
            return await context.CallActivityAsync<bool>(nameof(ChargeCard), payment, FewTries);
        }
        catch (TaskFailedException)
        {
            return null;
        }
    }

    private static async Task WaitForWarehouseAsync(TaskOrchestrationContext context)
    {
        try
        {
            await context.WaitForExternalEvent<string>(CustomerOrder.Packed, TimeToPack);
        }
        catch (OperationCanceledException)
        {
            context.SetCustomStatus("the warehouse is late");
        }
    }
}
