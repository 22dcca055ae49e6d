using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Tables;
using Csmr.Services;
using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Tables;

/// <summary>Idempotency keys are rows. Wherever these are, no key is executed twice, and all replicas forget the same ones (TB4).</summary>
public sealed class KeysOnDiskTests
{
    private static readonly IStateMachineType Store = ShippedMachines.Catalog.Find("kv")!;
    private static readonly Value Text = Value.OfJson("\"an answer that is too long for a row of its key\""u8.ToArray());

    [Fact]
    public void Keys_AfterEachTrouble_AreExecutedOnce_AndAlikeOnDisk() => Assert.Equal(
        ["crashed", "failed read", "failed snapshot", "received", "saved", "spilled"],
        FurtherSeeds.Run(Enumerable.Range(1, 4), Walk).SelectMany(static seen => seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void Keys_WithFurtherSeeds_AreExecutedOnce_AndAlikeOnDisk() =>
        Assert.All(FurtherSeeds.Run(FurtherSeeds.After(4, seeds: 40), Walk), static seen => Assert.Contains("saved", seen));

    [Theory]
    [InlineData(Levels.StoresWork - 1, true)]
    [InlineData(Levels.StoresWork, false)]
    public void Keys_AreInTheHead_WhileThePreviousReleaseMayComeBack(int level, bool areInHead)
    {
        var group = Fill(level, keys: 1000);
        var tables = new ReplicaTables(new MemoryTables(), new RowCache(bytesMax: 0), DiskReplica.IgnoreLeaks());

        var catalog = tables.Save(group.Machine.CaptureHead(), tables.Mark);

        Assert.Equal(areInHead, catalog.HeadBytes > 10_000);
        Assert.Equal(areInHead, MemoryUsage.Of(group.Machine).KeptAnswers > 10_000);
        Assert.Equal(0, MemoryUsage.Of(group.Machine).Rows);
    }

    [Theory]
    [InlineData(Levels.StoresWork - 1, 0)]
    [InlineData(Levels.StoresWork, 5)]
    public void Keys_ThatHaveExpiredTogether_LeaveInSeveralEntries(int level, int left)
    {
        var group = Fill(level, SessionTable.ExpiredAtOnce + 5);
        group.TimeMs += 60_000;

        group.Raise(level);

        Assert.Equal(left, group.Machine.Sessions.RowCount);
        Assert.Equal(group.Machine.Digest(), Copy(group.Machine).Digest());
        group.Raise(level);
        Assert.Equal(0, group.Machine.Sessions.RowCount);
    }

    [Fact]
    public void Erasure_OfVeryManyKeys_TakesSeveralEntries_AndMissesNone()
    {
        const int Keys = SingleResults.ErasedAtOnce + 5;
        var group = Fill(Levels.Newest, Keys);
        var upTo = Value.Of(group.Machine.AppliedUpTo.Number);

        var first = group.Submit(TransferOperations.Pack(TransferOperations.Erase, upTo));
        Assert.Equal(5, CountAnswers(group, Keys));

        // A session that goes on is no row any more.
        group.Submit(Put(group, Keys, sequence: 2));
        var last = group.Submit(TransferOperations.Pack(TransferOperations.Erase, upTo, first.Fields[1]));

        Assert.Equal((1, 0), (last.Fields.Length, CountAnswers(group, Keys)));
    }

    private static ReplicatedMachine Create() => new(Store, MachineSettings.Defaults(Store.Definition));

    private static ReplicatedMachine Copy(ReplicatedMachine machine)
    {
        var (copy, snapshot) = (Create(), new WireWriter());
        machine.Capture().Write(snapshot);
        copy.Restore(snapshot.ToArray());
        return copy;
    }

    private static Command Put(WalkedGroup group, int key, long sequence = 1) => new(
        new RequestId(new SessionId(1, (ulong)key), sequence), group.TimeMs + 60_000, 0, true, TransferOperations.Pack("put", Value.Of("k"), Text));

    private static int CountAnswers(WalkedGroup group, int keys) =>
        Enumerable.Range(1, keys).Count(key => group.Machine.Sessions.FindFirstAnswer(Put(group, key).Id)!.Value.Outcome is not null);

    private static WalkedGroup Fill(int level, int keys)
    {
        var group = new WalkedGroup(Create(), onDisk: null, level);
        for (var key = 1; key <= keys; key++)
        {
            group.Submit(Put(group, key));
        }

        return group;
    }

    private static HashSet<string> Walk(int seed)
    {
        var random = new Random(seed);
        var onDisk = new DiskReplica(Create, seed);
        var group = new WalkedGroup(Create(), onDisk, seed % 2 == 0 ? Levels.StoresWork - 1 : Levels.Newest);
        var other = new WalkedGroup(Create(), onDisk: null, Levels.Newest);
        var known = new List<Command>();
        for (var step = 0; step < 600; step++)
        {
            other.TimeMs = group.TimeMs += random.Next(300);
            var isNewest = group.Machine.Level == Levels.Newest;
            var slot = Value.Of(random.NextInt64(group.Machine.AppliedUpTo.Number));
            switch (random.Next(100))
            {
                case < 45:
                    known.Add(Draw(random, group.TimeMs));
                    Assert.Equal(CommandReplyKind.Executed, group.Submit(known[^1]).Kind);
                    break;
                case < 55:
                    other.Submit(Draw(random, group.TimeMs));
                    break;
                case < 88 when known.Count > 0:
                    Assert.NotEqual(CommandReplyKind.Executed, group.Submit(known[^(1 + random.Next(Math.Min(known.Count, 60)))]).Kind);
                    break;
                case < 92 when known.Count > 0:
                    group.Submit(Draw(random, group.TimeMs) with { Id = known[^1].Id with { Sequence = 2 } });
                    break;
                case < 94:
                    group.Submit(TransferOperations.Pack(TransferOperations.Erase, slot));
                    break;
                case < 96 when isNewest:
                    group.Submit(TransferOperations.Pack(TransferOperations.DropAnswers, slot));
                    break;
                case < 98 when isNewest:
                    other.ListRestoreSteps().ForEach(call => Assert.True(group.Submit(call).IsDone));
                    break;
                case 98:
                    onDisk.Receive(group.Machine);
                    break;
                case 99:
                    group.Raise(Levels.Newest);
                    break;
            }
        }

        onDisk.RequireSame(group.Machine);
        return onDisk.Seen;
    }

    // A get has a long answer if there is a value.
    private static Command Draw(Random random, long nowMs) => new(
        new RequestId(new SessionId((ulong)random.NextInt64(), 1), 1),
        nowMs + random.Next(1, 20_000),
        AcknowledgedBelow: 0,
        IsCallerSession: true,
        random.Next(4) == 0 ? TransferOperations.Pack("get", Value.Of("k")) : TransferOperations.Pack("put", Value.Of("k"), Text));
}
