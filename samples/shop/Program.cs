using Csmr.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Shop;

if (args is ["report"])
{
    return await Reports.PrintAsync();
}

return await CsmrServer.RunAsync(args, services =>
{
    services.AddCsmrWorker<Parcel, Shipping>(
        CustomerOrder.Parcels, worker => (worker.Parallelism, worker.Lease) = (4, TimeSpan.FromSeconds(5)));
    services.AddSingleton<ICardProvider, TrialCards>();
    services.AddFulfilment();
    Reports.AddTo(services);
});
