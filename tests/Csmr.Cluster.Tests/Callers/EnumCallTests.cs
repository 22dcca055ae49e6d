using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.UseCases;
using Csmr.Entities;
using Csmr.UserCode;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>The clients over REST and over Orleans learn from a real gateway where an enum needs its name.</summary>
public sealed class EnumCallTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: parcels}
        nodes: [n1, n2, n3]
        services:
          parcels: {machine: parcel}
          store: {machine: kv}
        compose:
          api: {add: [{from: parcels}, {from: store, only: [put, get]}]}
        expose: [api]
        """;

    public enum Speed
    {
        Normal,
        NextDay,
    }

    [Fact]
    public async Task Enum_IsANameForAnEntity_AndANumberInAStore()
    {
        await using var sample = await RunningSample.StartAsync(SamplePlan.OfText(Manifest, MachineAssemblies.GetEntity(typeof(Parcel))));
        await using var rest = sample.NewClient();
        await using var orleans = new CsmrClient(sample.Cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>());

        await CheckAsync(rest, "rest");
        await CheckAsync(orleans, "orleans");

        static async Task CheckAsync(ICsmrCaller client, string key)
        {
            var shipped = await client.InvokeAsync("ship", new { key, speed = Speed.NextDay });
            await client.InvokeAsync("put", new { key, value = Speed.NextDay });
            var stored = await client.InvokeAsync("get", new { key });

            Assert.Equal(("\"nextDay\"", Speed.NextDay), (shipped.Result.GetRawText(), shipped.ResultAs<Speed>()));
            Assert.Equal(("1", Speed.NextDay), (stored.Result.GetRawText(), stored.ResultAs<Speed>()));
        }
    }

    [Entity]
    [Creates]
    public sealed class Parcel
    {
        private Speed _speed;

        public Speed Ship(Speed speed)
        {
            _speed = speed;
            return _speed;
        }
    }
}
