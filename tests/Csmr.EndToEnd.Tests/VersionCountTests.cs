using Csmr.Chaos.Checks;
using Csmr.Chaos.Clusters;
using Csmr.Chaos.Composite;
using Csmr.Harness;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;

namespace Csmr.EndToEnd.Tests;

/// <summary>The test of the judge: a put that is executed twice leaves the right value, so only the count of versions shows it.</summary>
public sealed class VersionCountTests
{
    [Theory]
    [InlineData(0, "I1: apple got 0 versions; the ledger tells of 1 writes, and 0 were rolled back")]
    [InlineData(1, null)]
    [InlineData(2, "I1: apple got 2 versions; the ledger tells of 1 writes, and 0 were rolled back")]
    public void Put_OfTheLedger_MustBeExecutedExactlyOnce(int times, string? violation)
    {
        using var folder = new TemporaryDirectory();
        File.WriteAllText(folder.Sub("manifest.yaml"), ChaosManifest.Text(["n1", "n2", "n3"]));
        var group = ChaosPlan.Read(folder.Sub("manifest.yaml")).Group(new GroupId("low"))!;
        var put = new WireWriter();
        new Invocation(group.Definition.Find("put")!, [Value.Of("apple"), Value.OfJson("1"u8.ToArray()), Value.Null]).Write(put);
        var log = Enumerable.Range(1, times).Select(sequence =>
        {
            var batch = new WireWriter();
            CommandBatch.Write([new Command(new RequestId(new SessionId(1, 1), sequence), 2_000, 0, false, put.ToArray())], batch);
            return new Entry(1_000, [batch.ToArray()]);
        });

        var checks = new CheckReport();
        VersionCount.Judge(["apple"], [GroupReplay.Run(group, [.. log], new HashSet<long>())], checks);

        Assert.Equal(violation, checks.Violations.SingleOrDefault());
    }
}
