using Csmr.Client;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Client.Grpc;
using Microsoft.DurableTask.Converters;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Csmr.DurableTask;

/// <summary>Connects the SDK of Durable Task to CSMR.</summary>
public static class CsmrDurableTaskExtensions
{
    /// <summary>
    /// Gets work from the server in this program, or from the cluster in memory that a test has registered. It needs no port.
    /// </summary>
    /// <param name="worker">The worker.</param>
    /// <returns>The worker.</returns>
    public static IDurableTaskWorkerBuilder UseCsmr(this IDurableTaskWorkerBuilder worker)
    {
        AddHub(worker.Use(FindLocal).Services);
        return worker;
    }

    /// <summary>Gets work from a gateway.</summary>
    /// <param name="worker">The worker.</param>
    /// <param name="address">The gateway's port for workflows, such as <c>http://csmr:4001</c>.</param>
    /// <param name="apiKey">The API key; null if the gateway has no access file.</param>
    /// <returns>The worker.</returns>
    public static IDurableTaskWorkerBuilder UseCsmr(this IDurableTaskWorkerBuilder worker, string address, string? apiKey = null) =>
        worker.Use(_ => Connect(address, apiKey));

    /// <summary>Calls the server in this program, or the cluster in memory that a test has registered. It needs no port.</summary>
    /// <param name="client">The client.</param>
    /// <returns>The client.</returns>
    public static IDurableTaskClientBuilder UseCsmr(this IDurableTaskClientBuilder client)
    {
        AddHub(client.Use(FindLocal).Services);
        return client;
    }

    /// <summary>Calls a gateway.</summary>
    /// <param name="client">The client.</param>
    /// <param name="address">The gateway's port for workflows, such as <c>http://csmr:4001</c>.</param>
    /// <param name="apiKey">The API key; null if the gateway has no access file.</param>
    /// <returns>The client.</returns>
    public static IDurableTaskClientBuilder UseCsmr(this IDurableTaskClientBuilder client, string address, string? apiKey = null) =>
        client.Use(_ => Connect(address, apiKey));

    /// <summary>
    /// Makes an object whose methods call operations of the cluster, each exactly once. A refusal throws a
    /// <see cref="TaskFailedException"/>, with its code as the error type.
    /// </summary>
    /// <typeparam name="T">A generated interface, or one of your own.</typeparam>
    /// <param name="context">The workflow.</param>
    /// <param name="service">The service; null if the interface names it, or if the operation's name is unique in <c>calls</c>.</param>
    /// <param name="options">The policy for retries; null for none. A cluster that is unavailable needs no policy.</param>
    /// <returns>The object.</returns>
    public static T Service<T>(this TaskOrchestrationContext context, string? service = null, TaskOptions? options = null)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(context);
        return WorkflowProxy.Create<T>(context, service ?? CsmrServiceAttribute.Find(typeof(T)), options);
    }

    private static IDurableTaskWorkerBuilder Use(this IDurableTaskWorkerBuilder worker, Func<IServiceProvider, CallInvoker> connect)
    {
        ArgumentNullException.ThrowIfNull(worker);
        AddServices(worker.Services).AddOptions<GrpcDurableTaskWorkerOptions>(worker.Name)
            .Configure<IServiceProvider>((options, services) => options.CallInvoker = connect(services));
        return worker.UseGrpc();
    }

    private static IDurableTaskClientBuilder Use(this IDurableTaskClientBuilder client, Func<IServiceProvider, CallInvoker> connect)
    {
        ArgumentNullException.ThrowIfNull(client);
        AddServices(client.Services).AddOptions<GrpcDurableTaskClientOptions>(client.Name)
            .Configure<IServiceProvider>((options, services) => options.CallInvoker = connect(services));
        client.Services.AddOptions<DurableTaskClientOptions>(client.Name).PostConfigure<DataConverter>(UseStrictConverter);
        return client.UseGrpc();
    }

    // A converter that the program has chosen stays.
    private static void UseStrictConverter(DurableTaskClientOptions options, DataConverter registered)
    {
        if (registered is PayloadConverter
            && (options.DataConverter is PayloadConverter || options.DataConverter == JsonDataConverter.Default))
        {
            options.DataConverter = new PayloadConverter { IsStrict = true };
        }
    }

    private static IServiceCollection AddServices(IServiceCollection services)
    {
        services.TryAddSingleton<DataConverter, PayloadConverter>();
        return services;
    }

    private static void AddHub(IServiceCollection services)
    {
        services.TryAddSingleton<LocalHub>();
        services.AddHostedService(static provider => provider.GetRequiredService<LocalHub>());
    }

    private static LocalInvoker FindLocal(IServiceProvider services) => services.GetRequiredService<LocalHub>().Invoker;

    private static CallInvoker Connect(string address, string? apiKey)
    {
        var channel = GrpcChannel.ForAddress(address);
        return apiKey is null ? channel.CreateCallInvoker() : channel.Intercept(headers =>
        {
            headers.Add("authorization", $"Bearer {apiKey}");
            return headers;
        });
    }
}
