using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Entities;

namespace Csmr.Unit.Tests.Replication;

/// <summary>FS8: small transactions that would make very many bytes.</summary>
public sealed class LongTransactionTests
{
    private const int Chars = 1_000_000;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(8, true)]
    [InlineData(9, false)]
    public async Task Methods_WithLongResults_AreDoneOrRefusedWhole(int methods, bool isDone)
    {
        var cluster = InMemoryCluster.FromEntities([typeof(Sheet)]);
        var transaction = cluster.NewTransaction();
        foreach (var step in Enumerable.Range(0, methods))
        {
            transaction.Call($"s{step}", "print", new { one = "a", other = "b", chars = Chars });
        }

        var failure = await Record.ExceptionAsync(() => transaction.Return(true).RunAsync(cancellationToken: Cancellation));

        Assert.Equal(isDone ? null : "step.too-much-to-answer", failure is null ? null : Assert.IsType<CsmrRefusedException>(failure).Code);
        var used = await cluster.InvokeAsync("use", new { key = "b" }, cancellationToken: Cancellation);
        Assert.Equal(isDone ? methods + 1 : 1, used.ResultAs<int>());
    }

    [Fact]
    public async Task Step_ThatRepeatsAResultInItsArgument_IsRefused()
    {
        var repeated = new { value = Enumerable.Repeat("$got.value", 32) };
        var transaction = (await ReadLargeAsync()).Call("copy", "put", new { key = "copy" }, results: repeated);

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => transaction.RunAsync(cancellationToken: Cancellation));

        Assert.Equal("step.invalid-argument", refusal.Code);
        Assert.Contains("a list or record has more than 4194304 bytes", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Answer_ThatRepeatsAResult_IsRefused(bool isList)
    {
        var repeated = Enumerable.Range(0, 200).ToDictionary(static at => $"a{at}", static _ => "$got.value");
        var transaction = (await ReadLargeAsync()).Return(isList ? new { all = repeated.Values } : repeated);

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => transaction.RunAsync(cancellationToken: Cancellation));

        Assert.Equal("step.too-much-to-answer", refusal.Code);
    }

    private static async Task<CsmrTransaction> ReadLargeAsync()
    {
        var cluster = InMemoryCluster.FromText("""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: long}
            services: {store: {machine: kv}}
            expose: [store]
            """);
        await cluster.InvokeAsync("put", new { key = "large", value = new string('v', Chars) }, cancellationToken: Cancellation);
        return cluster.NewTransaction().Call("got", "get", new { key = "large" });
    }

    [Entity("sheet"), Creates]
    public sealed class Sheet
    {
        private int _uses;

        public int Use() => ++_uses;
    }

    [Operations]
    public static class Printer
    {
        public static string Print(Sheet one, Sheet other, int chars) => new((char)('a' + one.Use() + other.Use()), chars);
    }
}
