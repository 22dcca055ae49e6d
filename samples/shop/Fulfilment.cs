using Csmr.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;

namespace Shop;

/// <summary>Registers the worker of the shop's workflow, in the program and in its tests.</summary>
public static class Fulfilment
{
    public static IServiceCollection AddFulfilment(this IServiceCollection services) => services.AddDurableTaskWorker(worker =>
        worker.UseCsmr().AddTasks(tasks => tasks
            .AddWorkflow(CustomerOrder.Fulfilment, () => new Fulfil())
            .AddActivity<ChargeCard>()
            .AddActivity<RefundCard>()));
}
