using System.Reflection;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Cli;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Harness;
using Csmr.Mutation;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Csmr.Unit.Tests.Cli;

/// <summary>The code of <c>csmr generate csharp</c> compiles without warnings, and calls a cluster.</summary>
public sealed class GenerateCommandTests : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: my-shop, version: 1}
        services:
          store: {machine: kv}
          jobs: {machine: queue}
          locks: {machine: lock}
          plans: {machine: schedule}
          audit: {machine: log}
        compose:
          bank:
            extend: store
            operations:
              transfer:
                summary: Moves money.
                in: {from: string, to: string, amount: long}
                steps:
                  - {id: taken, call: store.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
                  - {id: given, call: store.add, with: {key: $in.to, amount: $in.amount}}
                return: {left: $taken.value, received: $given.value}
              touch: {remove: "not here"}
        expose: [bank, jobs, locks, plans, audit]
        """;

    private const string Program = """
        using System.Threading.Tasks;
        using Csmr.Client;
        using MyShop;

        /// <summary>Calls with the generated code.</summary>
        public static class Calls
        {
            /// <summary>Returns what it has seen.</summary>
            public static async Task<string> RunAsync(ICsmrCaller client)
            {
                await Task.WhenAll(
                    client.CheckServiceAsync<IBank>(), client.CheckServiceAsync<IJobs>(), client.CheckServiceAsync<ILocks>(),
                    client.CheckServiceAsync<IPlans>(), client.CheckServiceAsync<IAudit>());
                var bank = client.Service<IBank>();
                await bank.PutManyAsync([new("anna", 100), new("order", new { Id = 7 })]);
                var moved = await bank.TransferAsync(from: "anna", to: "ben", amount: 30);
                var order = await bank.GetAsync("order");
                var page = await bank.RangeAsync(limit: 1);
                long index = await client.Service<IAudit>().AppendAsync("opened");
                try
                {
                    await bank.AddAsync("ben", 0, minimum: 0);
                    return $"{await bank.AddAsync("ben", -99, minimum: null)}";
                }
                catch (CsmrInvalidCallException invalid) when (invalid.Argument == "minimum")
                {
                }

                try
                {
                    var same = await bank.CasAsync("ben", 30, expectedValue: new(30));
                    return $"{await bank.CasAsync("ben", 0, expectedVersion: same.Version, expectedValue: null)}";
                }
                catch (CsmrInvalidCallException invalid) when (invalid.Argument == "expectedValue")
                {
                }

                try
                {
                    return $"{await bank.TransferAsync("anna", "ben", 71)}";
                }
                catch (CsmrRefusedException refusal) when (refusal.Code == BankRefusals.KvOutOfBounds)
                {
                    return $"{moved.Left} {moved.Received} {order.Result} {page.Result[0].Key} {page.Next} {index}";
                }
            }
        }
        """;

    private static readonly CSharpParseOptions Syntax = new(LanguageVersion.Latest, DocumentationMode.Diagnose);

    private static IEnumerable<MetadataReference> References => LoadableAssemblies.Where(static name =>
        name is "System.Private.CoreLib" or "System.Runtime" or "System.Collections" or "System.Text.Json" or "Csmr.Client.Core");

    private readonly TemporaryDirectory _directory = new();

    public GenerateCommandTests() => File.WriteAllText(ManifestFile, Manifest);

    private string ManifestFile => _directory.Sub("shop.yaml");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Code_OfAManifest_CallsItsCluster_AndAGatewayGivesTheSame()
    {
        var (exitCode, code, _) = Run(ManifestFile);
        Assert.Equal(ExitCode.Good, exitCode);
        Assert.DoesNotContain("TouchAsync", code);
        var run = Compile(code, Program).GetType("Calls")!.GetMethod("RunAsync")!;
        Assert.Equal("""70 30 {"id":7} anna ben 1""", await (Task<string>)run.Invoke(null, [InMemoryCluster.FromText(Manifest)])!);

        var described = System.Text.Encoding.UTF8.GetString(OperationsJson.Describe(PlanFile.Parse(Manifest)));
        Assert.Equal(code, (await GatewayDouble.RunAsync("", [("200 OK", described)], "generate", "csharp")).Output);
    }

    [Fact]
    public async Task Filter_ThatIsAList_TakesAListOrNothing_AndSendsItsNull()
    {
        const string Described = """
            {"composition": "shop", "operations": [{"name": "list", "service": "orders", "summary": "Lists.", "answer": [], "refusals": [],
              "arguments": [{"name": "statuses", "summary": "Only these.", "type": "list", "element": {"type": "string"},
                "optional": true, "nullDiffers": true}]}]}
            """;
        const string Calls = """
            internal static class Calls
            {
                public static object[] Run(Shop.IOrders orders) =>
                    [orders.ListAsync(), orders.ListAsync(new(["open"])), orders.ListAsync(new[] { "open" }), orders.ListAsync(null)];
            }
            """;
        var generated = await GatewayDouble.RunAsync("", [("200 OK", Described)], "generate", "csharp");

        var method = Compile(generated.Output, Calls).GetType("Shop.IOrders")!.GetMethod("ListAsync")!;

        var arguments = new Dictionary<string, object?>();
        OperationMethod.Of(method).Arguments[0].AddTo(arguments, new Given<IReadOnlyList<string>?>(null), JsonSerializerOptions.Web);
        Assert.Equal(typeof(Given<IReadOnlyList<string>>), method.GetParameters()[0].ParameterType);
        Assert.Null(arguments["statuses"]);
    }

    [Fact]
    public async Task Texts_OfAnyKind_StayTexts()
    {
        const string Odd = "</summary> & \"\\ */\n} class Added {\u2028#error x\u0085\uffff\u202e";
        string[] names = [Odd, "class", "options", "a-b", "aB", "1", "equals", "to-string", "größe"];
        var values = names.Select(static name => new { name, type = "long", summary = Odd }).ToArray();
        var refusals = names.Select(static code => new { code, summary = Odd }).ToArray();
        var operations = names.Select(name => new { name, service = Odd, summary = Odd, arguments = values, answer = values, refusals });
        var described = JsonSerializer.Serialize(new { composition = Odd, operations });
        var generated = await GatewayDouble.RunAsync("", [("200 OK", described)], "generate", "csharp", "--namespace", "Shop.Client");

        var types = Compile(generated.Output).GetExportedTypes();
        Assert.Equal(names.Length + 2, types.Length);
        var service = types.Single(static type => type.IsInterface);
        Assert.Equal(("Shop.Client", Odd), (service.Namespace, service.GetCustomAttribute<CsmrServiceAttribute>()!.Name));
        var methods = service.GetMethods().Select(OperationMethod.Of).ToArray();
        Assert.Equal(names.Order(StringComparer.Ordinal), methods.Select(static method => method.Operation));
        Assert.Equal(names, methods[0].Arguments.Select(static argument => argument.Name));
        Assert.Equal(names, JsonSerializerOptions.Web.GetTypeInfo(methods[0].Result!).Properties.Select(static member => member.Name));
        var codes = types.Single(static type => type is { IsAbstract: true, IsSealed: true }).GetFields();
        Assert.Equal(names.Order(StringComparer.Ordinal), codes.Select(static code => (string)code.GetRawConstantValue()!));
    }

    [Fact]
    public void Output_ReplacesOnlyAGeneratedFile()
    {
        var file = _directory.Sub("Shop.cs");
        Assert.Equal((ExitCode.Good, $"{file}: written\n", ""), Run(ManifestFile, "--output", file));
        Assert.Equal($"{file}: unchanged\n", Run(ManifestFile, "--output", file).Output);
        Assert.Equal($"{file}: written\n", Run(ManifestFile, "--output", file, "--namespace", "Other").Output);
        Assert.Contains("\nnamespace Other;\n", File.ReadAllText(file));
        Assert.Contains("was not written by this command", Run(ManifestFile, "--output", ManifestFile).Error);
        Assert.Equal(Manifest, File.ReadAllText(ManifestFile));
    }

    [Fact]
    public void Input_ThatIsWrong_IsRefused()
    {
        Refuses(ExitCode.Usage, "is no namespace of C#", ManifestFile, "--namespace", "a; class B");
        Refuses(ExitCode.Usage, "not both", ManifestFile, "--url", "http://127.0.0.1:1");
        Refuses(ExitCode.Usage, "there is no such file", _directory.Sub("missing.yaml"));
        Refuses(ExitCode.Usage, "cannot be written", ManifestFile, "--output", _directory.Sub("missing/Shop.cs"));
        File.WriteAllText(ManifestFile, Manifest.Replace("machine: kv", "machine: kvs"));
        Refuses(ExitCode.Bad, "CSMR1002", ManifestFile);

        static void Refuses(int exitCode, string reason, params string[] arguments)
        {
            var ended = Run(arguments);
            Assert.Equal((exitCode, ""), (ended.ExitCode, ended.Output));
            Assert.Contains(reason, ended.Error);
        }
    }

    private static (int ExitCode, string Output, string Error) Run(params string[] arguments)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        return (CommandLine.Run(["generate", "csharp", .. arguments], output, error), output.ToString(), error.ToString());
    }

    private static Assembly Compile(params string[] sources)
    {
        using var image = new MemoryStream();
        var emitted = CSharpCompilation.Create(
            $"Generated{Guid.NewGuid():N}",
            sources.Select(static source => CSharpSyntaxTree.ParseText(source, Syntax)),
            References,
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable))
                .Emit(image);
        Assert.Empty(emitted.Diagnostics.Where(static finding => finding.Severity >= DiagnosticSeverity.Warning));
        return Assembly.Load(image.ToArray());
    }
}
