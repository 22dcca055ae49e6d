using System.Text;
using Csmr.Administration.Status;
using Csmr.Cli;
using Csmr.Composition.Plans;
using Csmr.Unit.Tests.Cli;

namespace Csmr.Unit.Tests.Composition;

/// <summary>Exposed services with operations of the same name: in the compiler and in <c>csmr</c>.</summary>
public sealed class SharedNameTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services:
          accounts: {machine: kv}
          stock: {machine: kv}
          flags: {machine: kv}
          locks: {machine: lock}
          members: {machine: registry}
        compose:
          frozen: {remove: {from: flags, operations: {put: flags are frozen}}}
        expose: [accounts, stock, frozen, locks, members]
        """;

    private static readonly Plan Plan = ShippedCompiler.CompileText(Manifest).Plan!;

    private static readonly (string, string) Operations = ("200 OK", Encoding.UTF8.GetString(OperationsJson.Describe(Plan)));

    [Theory]
    [InlineData("get", null, null)]
    [InlineData("get", "stock", "stock.get")]
    [InlineData("stock.get", null, "stock.get")]
    [InlineData("stock.get", "accounts", null)]
    [InlineData("put", "frozen", "frozen.put")]
    [InlineData("acquire", null, "locks.acquire")]
    [InlineData("locks.acquire", null, "locks.acquire")]
    [InlineData("acquire", "stock", null)]
    [InlineData("list", null, "members.list")]
    [InlineData("list", "locks", "locks.list")]
    public void Find_ByNameAndService_GivesThatOperationOrNone(string name, string? service, string? found) =>
        Assert.Equal(found, new OperationIndex(Plan).Find(name, service)?.FullName);

    [Fact]
    public void Compile_SharedNames_HasNoFinding() => Assert.Empty(ShippedCompiler.CompileText(Manifest).Findings);

    [Fact]
    public void Explain_NameAlone_ListsTheServicesThatOfferIt() => Assert.Equal(
        ("service-needed", "Several services have an operation 'put': accounts, stock. "
            + "Name the service: 'accounts.put', or POST /v1/services/accounts/put."),
        UnknownOperations.Explain(Plan, null, "put"));

    [Theory]
    [InlineData("get", "apple", "--service", "stock")]
    [InlineData("call", "get", "key=apple", "--service", "stock")]
    [InlineData("call", "stock.get", "key=apple")]
    public async Task Command_WithItsService_CallsThatService(params string[] command)
    {
        var (code, _, error, requests) = await GatewayDouble.RunAsync("", [Operations, ("200 OK", """{"result":3}""")], command);

        Assert.Equal((ExitCode.Good, ""), (code, error));
        Assert.StartsWith("POST /v1/services/stock/get ", requests[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("several services have an operation 'get': accounts, frozen, stock. Name the service: --service accounts", "get", "a")]
    [InlineData("no longer offers the operation 'frozen.put': flags are frozen", "put", "a", "1", "--service", "frozen")]
    [InlineData("service 'locks' has no operation 'put'; these services have it: accounts, stock", "call", "locks.put")]
    public async Task Command_WithoutTheRightService_SendsNoCall(string expected, params string[] command)
    {
        var (code, _, error, requests) = await GatewayDouble.RunAsync("", [Operations], command);

        Assert.Equal((ExitCode.Usage, 1), (code, requests.Count));
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transaction_OverTwoStores_NamesTheServices()
    {
        var (_, _, _, requests) = await GatewayDouble.RunAsync(
            "", [Operations, ("200 OK", """{"result":{}}""")], "transaction", "stock.get", "key=a", "and", "accounts.get", "key=b");

        Assert.Contains("""{"id":"stock-get","call":"stock.get",""", requests[1], StringComparison.Ordinal);
        Assert.Contains("""{"id":"accounts-get","call":"accounts.get",""", requests[1], StringComparison.Ordinal);
    }
}
