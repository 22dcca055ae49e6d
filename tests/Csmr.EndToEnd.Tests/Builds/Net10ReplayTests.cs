using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Chaos.Upgrades;
using Csmr.Harness;
using Csmr.Mutation;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>Release 1.3.0 writes a log on a real .NET 10, and today's server replays it on .NET 11.</summary>
public sealed class Net10ReplayTests : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: tills}
        assemblies: [Tills.dll]
        services:
          tills: {machine: till}
          sums: {machine: sum}
        expose: [tills, sums]
        """;

    private const string Source = """
        using System; using System.Buffers; using System.Text; using Csmr; using Csmr.Entities;

        [Creates, Entity(TrustedAssemblies = ["Prices"])]
        public sealed class Till
        {
            private string _paid = "";
            public string Pay(long cents) => _paid += $"{Prices.Of(cents)} {Math.Round(cents / 100.0, 1)};";
        }

        public sealed class Sum : IStateMachineType, IStateMachine
        {
            private string _added = "";
            public MachineDefinition Definition { get; } = new("sum", "A sum.", [new OperationDefinition
            {
                Name = "add", Summary = "Adds.", Access = OperationAccess.Update,
                Parameters = [ParameterDefinition.Key("key", "Its name."), new ParameterDefinition("cents", ValueTypes.Long, "The price.")],
                Fields = [new FieldDefinition("all", ValueTypes.String, "The prices.")],
            }]);
            public IStateMachine Create(MachineSettings settings) => new Sum();
            public Outcome Apply(Invocation call, in ApplyContext context) => Outcome.Done(
                Value.Of(_added += $"{Prices.Of(call["cents"].AsLong())} {Math.Round(call["cents"].AsLong() / 100.0, 1)};"));
            public Footprint FootprintOf(Invocation call) => Footprint.Everything;
            public void Snapshot(IBufferWriter<byte> output) => output.Write(Encoding.UTF8.GetBytes(_added));
            public void Restore(ReadOnlyMemory<byte> snapshot) => _added = Encoding.UTF8.GetString(snapshot.Span);
        }
        """;

    private readonly TemporaryDirectory _place = new();

    public void Dispose() => _place.Dispose();

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task StateMachine_AndEntityWithATrustedLibrary_ReplayAsTheyRan()
    {
        Assert.SkipWhen(Net10Runtime.WhyNot is not null, Net10Runtime.WhyNot ?? "");
        await using var release = new ReleasedServer(ReleasedFiles.Of("1.3.0"));
        string[] libraries = [.. Net10Runtime.ListLibraries(), .. SourceAssembly.ListOfRelease(release.Folder)];
        var prices = _place.Sub("Prices.dll");
        SourceAssembly.Write(
            prices, "public static class Prices { public static decimal Of(long cents) => (decimal)(cents / 100.0); }", true, libraries);
        SourceAssembly.Write(_place.Sub("Tills.dll"), Source, isOptimized: true, [prices, .. libraries]);
        await File.WriteAllTextAsync(_place.Sub("manifest.yaml"), Manifest, TestContext.Current.CancellationToken);

        await CallAndKillAsync(new Place { Build = release.Folder, Host = Net10Runtime.Host }, 655, "6.55 6.6;");
        await CallAndKillAsync(new Place(), 999, "6.55 6.6;9.99 10;");
    }

    private async Task CallAndKillAsync(Place place, long cents, string expected)
    {
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        string[] files = ["--manifest", _place.Sub("manifest.yaml"), "--data", _place.Sub("data")];
        await using var server = ServerProcess.Start(url, place, null, [.. files, "--gateway-port", "0", "--urls", url.OriginalString]);
        await server.WaitReadyAsync();
        foreach (var operation in (string[])["pay", "add"])
        {
            using var answer = await server.Http.PostAsJsonAsync(new Uri($"/v1/{operation}", UriKind.Relative), new { key = "k", cents });
            Assert.Equal(expected, (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("result").GetString());
        }

        await server.KillAsync();
    }
}
