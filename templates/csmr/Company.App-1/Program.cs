using Company.App_1;
using Csmr.Hosting;
using Microsoft.Extensions.DependencyInjection;

return await CsmrServer.RunAsync(args, services => services.AddCsmrWorker<Payment, PaymentHandler>("payments"));
