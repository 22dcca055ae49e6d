using System.Diagnostics;
using System.Reflection;
using Csmr.Harness;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.UserCode;

namespace Csmr.Load.Compare;

/// <summary>One replica without network and disk, whose next build adds an index. A build is named after its class of orders.</summary>
internal sealed class IndexedReplica : IBuilds
{
    public const int Many = 1_000_000;

    private const int Few = 10_000;
    private const int NumberMax = 30_000_000;
    private const string Query = "find-order-by-status";

    private readonly Assembly _assembly;
    private readonly int _orders;
    private readonly ReplicatedMachine _machine;
    private readonly WireWriter _writer = new();

    private IndexedReplica(string assembly, int orders)
    {
        _assembly = Assembly.LoadFrom(assembly);
        _orders = orders;
        _machine = new ReplicatedMachine(Find(First), new GroupId("orders"), language: null, this);
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, MachineDefinition.FirstVersion);
        _machine.Apply(_machine.AppliedUpTo.Next, Entry.Read(Entry.Pack(1, raised)), replies: null);
        Submit(BuildSwitch.Pack(First, First));
        for (var key = 0; key < orders; key++)
        {
            Write(key);
        }
    }

    public string First => "PlainOrder";

    public bool HasEarlier => true;

    public static string KeyOf(int order) => Plain($"order-{order:d7}");

    public static int PickNumber() => Random.Shared.Next(NumberMax);

    /// <summary>Picks a time behind which there is a full page.</summary>
    public static string PickTime() => $"{DateTimeOffset.UnixEpoch.AddYears(60).AddSeconds(PickNumber() * 0.9):O}";

    public static IEnumerable<(string What, string Figure)> Measure(string assembly)
    {
        var (few, many) = (new IndexedReplica(assembly, Few), new IndexedReplica(assembly, Many));
        few.AddIndex();
        var plainUs = Time(many.Write)[0];
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var (built, pause) = many.AddIndex();
        var bytes = GC.GetTotalMemory(forceFullCollection: true) - before;
        yield return ("memory of an index with an enum and a time", Plain($"{bytes / Many} bytes for each of 1,000,000 orders"));
        yield return (
            "one replica builds it, under writes",
            Plain($"{built.TotalSeconds:F1} s, longest pause between two writes {pause.TotalMilliseconds:F0} ms"));
        yield return ("one replica executes a write", Plain($"{Time(many.Write)[0]:F1} µs, {plainUs:F1} µs without the index"));

        var pageUs = Time(many.ReadPage, few.ReadPage);
        yield return ("one replica reads a page of 100", Plain($"{pageUs[0]:F0} µs of 1,000,000 orders, {pageUs[1]:F0} µs of 10,000"));
    }

    public bool Has(string build) => true;

    public MachineBuild Find(string build)
    {
        var type = MachineAssemblies.GetEntity(_assembly.GetType($"Csmr.Costly.{build}")!);
        return new MachineBuild(build, type, MachineSettings.Defaults(type.Definition));
    }

    public void Release() => throw new NotSupportedException();

    /// <summary>Makes the calls in turn, and returns the median of each in microseconds.</summary>
    private static double[] Time(params Action[] calls)
    {
        var times = Array.ConvertAll(calls, static _ => new List<double>());
        for (var watch = Stopwatch.StartNew(); watch.Elapsed.TotalSeconds < 3;)
        {
            foreach (var (call, own) in calls.Zip(times))
            {
                var start = Stopwatch.GetTimestamp();
                call();
                own.Add(Stopwatch.GetElapsedTime(start).TotalMicroseconds);
            }
        }

        return Array.ConvertAll(times, static own => Statistics.Median(own));
    }

    private static string Plain(FormattableString text) => FormattableString.Invariant(text);

    private static Outcome RequireDone(byte[] replies) => CommandBatch.ReadReplies(replies, 1)[0].Outcome is { IsDone: true } outcome
        ? outcome
        : throw new InvalidOperationException("The replica has refused a call.");

    private (TimeSpan Built, TimeSpan Pause) AddIndex()
    {
        var (watch, last, pause) = (Stopwatch.StartNew(), TimeSpan.Zero, TimeSpan.Zero);
        Submit(BuildSwitch.Pack(First, "Order"));
        while (IndexQuestion.IsBuilding(Read(IndexQuestion.Pack(Query))))
        {
            Write();
            var now = watch.Elapsed;
            pause = now - last > pause ? now - last : pause;
            last = now;
        }

        return (last, pause);
    }

    private void Write() => Write(Random.Shared.Next(_orders));

    private void Write(int key) => Submit(Pack("place(key,number)", Value.Of(KeyOf(key)), Value.Of(PickNumber())));

    private void ReadPage() => Read(Pack($"{Query}(from,status)", Value.Of(PickTime()), Value.Of("paid")));

    private byte[] Pack(string call, params ReadOnlySpan<Value> arguments)
    {
        _writer.Clear();
        Invocation.Pack(_writer, call, arguments);
        return _writer.ToArray();
    }

    private Outcome Read(byte[] invocation)
    {
        CommandBatch.WriteReads([invocation], _writer);
        return RequireDone(_machine.Read(_writer.ToArray()));
    }

    private void Submit(byte[] invocation)
    {
        var (slot, replies) = (_machine.AppliedUpTo.Next, new List<byte[]>(1));
        var id = new RequestId(new SessionId(1, 1), slot.Number, 0);
        CommandBatch.Write([new Command(id, 60_000, slot.Number, false, invocation)], _writer);
        _machine.Apply(slot, new Entry(1, [_writer.ToArray()]), replies);
        RequireDone(replies[0]);
    }
}
