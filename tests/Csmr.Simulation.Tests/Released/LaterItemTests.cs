using System.Text;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Released;

namespace Csmr.Simulation.Tests.Released;

/// <summary>A restore brings items of level 9 to a group in which replicas of release 1.1.0 run. All replicas must refuse them.</summary>
public sealed class LaterItemTests
{
    private static readonly ReleasedFiles Release = ReleasedFiles.Of("1.1.0");
    private static readonly string Manifest = ReleaseReplay.ManifestOf(Release);
    private static readonly Plan Plan = Build.CompilePlan(Manifest, File.ReadAllText);
    private static readonly IBuiltPlan Today = new Build().Compile(Manifest, File.ReadAllText);
    private static readonly IBuiltPlan Then = BuildContext.OfRelease(Release).Compile(Manifest, File.ReadAllText);

    [Theory]
    [InlineData("jobs", "configure-queue", """{"queue": "q", "attemptsMax": 3}""")]
    [InlineData("jobs", "enqueue", """{"queue": "q", "body": 1}""")]
    [InlineData("stock", "supply", """{"key": "k", "count": 1, "price": 1}""")]
    public void Item_OfLevel9_IsRefusedAtLevel8_AsByTheRelease(string name, string operation, string arguments)
    {
        var group = Plan.Group(new GroupId(name))!;
        var part = MakePart(group, group.Definition.Version, operation, arguments);

        Assert.True(Load(group, Today, Levels.Newest, part).IsDone);
        Assert.Equal("restore.bad-state", Load(group, Then, Release.Level, part).Code);
    }

    [Fact]
    public void Job_AtLevel8_KeepsNoTrace()
    {
        var group = Plan.Group(new GroupId("jobs"))!;
        var part = MakePart(group, Release.Level, "enqueue", """{"queue": "q", "body": 1}""");

        Assert.True(Load(group, Then, Release.Level, part).IsDone);
    }

    private static byte[] MakePart(GroupPlan group, int version, string operation, string arguments)
    {
        var machine = (IItemizedStateMachine)group.Shards[0].Machine.Create(group.Shards[0].Settings);
        machine.Raise(version);
        var called = group.Definition.Find(operation)!;
        Assert.True(ArgumentBinder.TryBind(called.Parameters, Encoding.UTF8.GetBytes(arguments), out var values, out _));
        Assert.True(machine.Apply(new Invocation(called, values), new ApplyContext(default, 1_000, default) { Trace = "trace" }).IsDone);
        var part = new WireWriter();
        foreach (var item in machine.CaptureItems())
        {
            StateCut.Write(part, item);
        }

        return part.ToArray();
    }

    private static Outcome Load(GroupPlan group, IBuiltPlan other, int level, byte[] part)
    {
        var twin = new TwinGroup(group, [Today, other], isSmall: false);
        twin.Execute(Entry.Pack(1_000, twin.Configuration.Raised(level, MachineDefinition.FirstVersion)));
        var (id, version) = (Value.Of("restore"), group.Definition.VersionAt(level, MachineDefinition.FirstVersion));
        Assert.True(Execute(twin, 1, TransferOperations.Pack(TransferOperations.Stage, id, Value.Of(version))).IsDone);
        return Execute(twin, 2, TransferOperations.Pack(TransferOperations.Load, id, Value.Of(0), Value.OfJson(part)));
    }

    private static Outcome Execute(TwinGroup twin, long sequence, byte[] invocation)
    {
        var batch = new WireWriter();
        CommandBatch.Write([new Command(new RequestId(new SessionId(1, 1), sequence), 10_000, 0, false, invocation)], batch);
        var reply = twin.Execute(Entry.Pack(1_000, [batch.ToArray()])).Replies[0];
        return CommandBatch.ReadReplies(reply, 1)[0].Outcome!;
    }
}
