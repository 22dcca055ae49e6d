namespace Csmr.Load.Compare.Transfers;

/// <summary>Accounts over REST. A put is a deposit, and a pair of puts is a transfer.</summary>
internal sealed class CsmrBank(string name, Uri url) : HttpTarget(name, url)
{
    private static readonly IReadOnlyList<byte[]> Keys = Data.Utf8(Data.Keys);
    private static readonly byte[] DepositHead = HttpConnection.Head("/v1/deposit");
    private static readonly byte[] TransferHead = HttpConnection.Head("/v1/transfer");
    private static readonly byte[] KeyStart = "{\"key\":\""u8.ToArray();
    private static readonly byte[] FromStart = "{\"from\":\""u8.ToArray();
    private static readonly byte[] ToStart = "\",\"to\":\""u8.ToArray();
    private static readonly byte[] End = "\",\"amount\":1}"u8.ToArray();

    public static string GetComposition(int groups) => $$"""
        assemblies: ['{{CostlyAssembly.File}}']
        services:
          wallets: {machine: wallet{{(groups > 1 ? GetPartitions(groups) : "")}} }
          jobs: {machine: queue}
        expose: [wallets, bank]
        """;

    public override ValueTask PutAsync(int client, int key, int value)
    {
        var connection = Connection(client);
        connection.Compose(DepositHead, KeyStart, Keys[key], End);
        return connection.CallAsync();
    }

    public override ValueTask PutPairAsync(int client, int one, int other, int value)
    {
        var connection = Connection(client);
        connection.Compose(TransferHead, FromStart, Keys[one], ToStart, Keys[other], End);
        return connection.CallAsync();
    }

    private static string GetPartitions(int groups) => $$""", partitions: {hash: {buckets: 64, groups: {{groups}} } }""";
}
