#if RELEASED_C0F77BA
using System.Text;
using Csmr.Composition.Compiling;
using Csmr.Composition.Explaining;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Replication.Places;
using Csmr.Services;

namespace Csmr.Simulation.Tests.Released;

public sealed class Build : IBuild
{
    /// <inheritdoc/>
    public IBuiltPlan Compile(string path, Func<string, string?> readText)
    {
        var result = ManifestCompiler.Compile(new ManifestSource(path, readText), ShippedMachines.Catalog);
        return result.Plan is { } plan
            ? new BuiltPlan(plan)
            : throw new InvalidOperationException(string.Join('\n', result.Findings.Where(static finding => finding.Severity == Severity.Error)));
    }

    private sealed class BuiltPlan(Plan plan) : IBuiltPlan
    {
        public string Explanation => new PlanText(plan).Whole();

        public string Operations => Encoding.UTF8.GetString(OperationsJson.Describe(plan));

        public IBuiltGateway OpenGateway() => new BuiltGateway(plan);

        public IBuiltReplica Start(string group, bool isSmall, byte[]? snapshot)
        {
            var found = plan.Group(new GroupId(group))!;
            var limits = isSmall ? new SessionLimits { ResultsMax = 60, PendingMax = 4, RetentionMsMax = 200_000 } : null;
            var machine = new ReplicatedMachine(found.Machine, found.Settings, limits, found.Id, new CompositeLanguage());
            if (snapshot is not null)
            {
                machine.Restore(snapshot);
            }

            return new BuiltReplica(machine);
        }
    }

    private sealed class BuiltGateway(Plan plan) : IBuiltGateway
    {
        private readonly KnownPlaces _places = new();

        public IReadOnlyList<SentCall> Send(string operation, byte[] arguments)
        {
            var called = plan.Operations.First(known => known.Name == operation);
            if (!ArgumentBinder.TryBind(called.Parameters, arguments, out var values, out var problem))
            {
                throw new ArgumentException(problem.Message, nameof(arguments));
            }

            var run = new PlanRun(called, values, _places);
            if (called is { Consistency: Consistency.Atomic, Steps.Count: > 1 } && run.Call.Program.Steps.Count > 1)
            {
                var body = new MulticastCall(run.HomeCall.Destinations, run.HomeCall.Program.ToBytes()).Pack();
                if (run.Call.IsPlaced)
                {
                    body = new MulticastCall(run.Call.Destinations, run.Call.Program.ToBytes()) { Request = MulticastCall.RequestOf(body) }.Pack();
                }

                return [.. run.Call.Destinations.Select(group => new SentCall(group.Name, true, body))];
            }

            if (!run.TryNext(out var step))
            {
                return [];
            }

            var writer = new WireWriter();
            step.Invocation.Write(writer);
            var packed = writer.ToArray();
            return [new SentCall(step.Group.Name, false, step.Place.Epoch > 0 ? new PlacedCall(step.Place.Home, step.Place.Epoch, packed).Pack() : packed)];
        }

        public void Learn(byte[] reply) => _places.Learn(CommandBatch.ReadReplies(reply, 1)[0]);
    }

    private sealed class KnownPlaces : IKeyPlaces
    {
        private readonly Dictionary<GroupId, StayList> _homes = [];

        public bool AreOriginal => _homes.Count == 0;

        public KeyPlace Find(GroupId home, string key) =>
            _homes.GetValueOrDefault(home, StayList.Empty).Find(key) is { } stay ? new KeyPlace(home, stay.Group, stay.Epoch) : KeyPlace.At(home);

        public void Learn(CommandReply reply)
        {
            if (reply.Moved is var (home, stay))
            {
                _homes[home] = _homes.GetValueOrDefault(home, StayList.Empty).With(stay);
            }
        }
    }

    private sealed class BuiltReplica(ReplicatedMachine machine) : IBuiltReplica
    {
        public ExecutedEntry Execute(long slot, byte[] entry)
        {
            var replies = new List<byte[]>();
            machine.Apply(new Slot(slot), Entry.Read(entry), replies);
            var released = new WireWriter();
            foreach (var (id, reply) in machine.Released)
            {
                id.Write(released);
                CommandBatch.WriteReply(reply, released);
            }

            return new ExecutedEntry([.. replies], released.ToArray(), [.. machine.TakeCuts().SelectMany(static cut => cut.Parts)], machine.Digest());
        }

        public byte[] Read(byte[] batch) => machine.Read(batch);

        public string FootprintOf(byte[] invocation)
        {
            var footprint = machine.FootprintOf(invocation);
            return footprint.IsEverything ? "everything" : string.Join(", ", footprint.Items.ToArray().Select(static item => $"{(item.IsWrite ? "writes" : "reads")} [{item.From}, {item.To}]"));
        }

        public IReadOnlyList<(string To, long Newest)> Outgoing()
        {
            var outgoing = new List<(GroupId To, long Oldest, long Newest)>();
            machine.Outgoing(outgoing);
            return [.. outgoing.Select(static waiting => (waiting.To.Name, waiting.Newest))];
        }

        public byte[] PackOutgoing(string to, long after, int bytesMax) => machine.PackOutgoing(new GroupId(to), after, bytesMax);

        public byte[] Snapshot()
        {
            var writer = new WireWriter();
            machine.Capture().Write(writer);
            return writer.ToArray();
        }
    }
}
#else
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Loader;
using System.Text;
#if !RELEASED_964F2BB && !RELEASED_FD464E0
using Csmr.Administration.Status;
#endif
using Csmr.Composition.Compiling;
using Csmr.Composition.Explaining;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Services;

namespace Csmr.Simulation.Tests.Released;

/// <summary>
/// The build that this file is compiled against: today's one in the tests, and a released one when <see cref="BuildContext"/> compiles it again.
/// <c>RELEASED_C0F77BA</c> selects the code for that release, which never changes: names of today's API can. Later releases share today's
/// code. If that no longer compiles for one, copy the code behind its symbol, such as <c>RELEASED_964F2BB</c>.
/// </summary>
public sealed class Build : IBuild
{
    private static readonly ConcurrentDictionary<string, Lazy<Assembly>> Loaded = new();

    /// <summary>Compiles a manifest. It may name the entities of the assemblies beside it.</summary>
    public static Plan CompilePlan(string path, Func<string, string?> readText)
    {
        var source = new ManifestSource(path, readText)
        {
#if !RELEASED_964F2BB
            AddAssembly = static (catalog, file) =>
                catalog.With(UserCode.MachineAssemblies.ListEntities(Load(file)).Select(UserCode.MachineAssemblies.GetEntity)),
#endif
#if RELEASED_FD464E0
            FindMachine = name => UserCode.MachineAssemblies.Find(LoadBeside(path), name),
#elif !RELEASED_964F2BB
            FindMachine = UserCode.ManifestSources.FromFile(path, () => LoadBeside(path)).FindMachine,
            ListClasses = UserCode.ManifestSources.FromFile(path, static () => []).ListClasses,
#endif
        };
        var result = ManifestCompiler.Compile(source, ShippedMachines.Catalog);
        return result.Plan
            ?? throw new InvalidOperationException(string.Join('\n', result.Findings.Where(static one => one.Severity == Severity.Error)));
    }

    /// <inheritdoc/>
    public IBuiltPlan Compile(string path, Func<string, string?> readText) => new BuiltPlan(CompilePlan(path, readText));

    private static IEnumerable<Assembly> LoadBeside(string path) =>
        Directory.EnumerateFiles(Path.GetDirectoryName(path)!, "*.dll").Select(Load);

    private static Assembly Load(string file) =>
        Loaded.GetOrAdd(Path.GetFullPath(file), static path => new Lazy<Assembly>(() => new UserContext().LoadFromAssemblyPath(path))).Value;

    /// <summary>Releases have users' assemblies of the same name. Each build runs them with its own Csmr.Entities.</summary>
    private sealed class UserContext : AssemblyLoadContext
    {
        protected override Assembly Load(AssemblyName assemblyName) =>
            GetLoadContext(typeof(Build).Assembly)!.LoadFromAssemblyName(assemblyName);
    }

    private sealed class BuiltPlan(Plan plan) : IBuiltPlan
    {
        public string Explanation => new PlanText(plan).Whole();

        public string Operations => Encoding.UTF8.GetString(OperationsJson.Describe(plan));

        public IBuiltGateway OpenGateway() => new BuiltGateway(plan);

        public IBuiltReplica Start(string group, bool isSmall, byte[]? snapshot)
        {
            var found = plan.Group(new GroupId(group))!;
            var limits = isSmall ? new SessionLimits { ResultsMax = 60, PendingMax = 4, RetentionMsMax = 200_000 } : null;
#if RELEASED_964F2BB || RELEASED_FD464E0 || RELEASED_6D02EB8 || RELEASED_3D05524
            var shard = found;
#else
            var shard = found.Shards[0];
#endif
            var machine = new ReplicatedMachine(shard.Machine, shard.Settings, limits, found.Id, new CompositeLanguage());
            if (snapshot is not null)
            {
                machine.Restore(snapshot);
            }

            return new BuiltReplica(machine);
        }
    }

    private sealed class BuiltGateway(Plan plan) : IBuiltGateway
    {
        private readonly KnownPlaces _places = new();

        public IReadOnlyList<SentCall> Send(string operation, byte[] arguments)
        {
#if RELEASED_964F2BB
            var called = plan.Operations.First(known => known.Name == operation);
#else
            var called = plan.Operations.First(known => known.UniqueName == operation);
#endif
            if (!ArgumentBinder.TryBind(called.Parameters, arguments, out var values, out var problem))
            {
                throw new ArgumentException(problem.Message, nameof(arguments));
            }

            var run = new PlanRun(called, values, _places);
            if ((called is { Consistency: Consistency.Atomic, Steps.Count: > 1 } && run.Call.Program.Steps.Count > 1) || run.IsUndoable)
            {
                var requested = run.RequestedCall;
                var body = new MulticastCall(requested.Destinations, requested.Program.ToBytes()).Pack();
                if (!ReferenceEquals(requested, run.Call))
                {
                    body = new MulticastCall(run.Call.Destinations, run.Call.Program.ToBytes()) { Request = MulticastCall.GetRequestFingerprint(body) }.Pack();
                }

                return [.. run.Call.Destinations.Select(group => new SentCall(group.Name, true, body))];
            }

            if (!run.TryNext(out var step))
            {
                return [];
            }

            var writer = new WireWriter();
            step.Invocation.Write(writer);
            var packed = writer.ToArray();
            return [new SentCall(step.Group.Name, false, step.Location.Epoch > 0 ? new MovedKeyCall(step.Location.OriginalGroup, step.Location.Epoch, packed).Pack() : packed)];
        }

        public void Learn(byte[] reply) => _places.Learn(CommandBatch.ReadReplies(reply, 1)[0]);
    }

    private sealed class KnownPlaces : IKeyLocations
    {
        private readonly Dictionary<GroupId, KeyRangeMap> _homes = [];

        public bool IsEmpty => _homes.Count == 0;

        public KeyLocation Find(GroupId home, string key) =>
            _homes.GetValueOrDefault(home, KeyRangeMap.Empty).Find(key) is { } stay ? new KeyLocation(home, stay.Group, stay.Epoch) : KeyLocation.ForUnmoved(home);

        public KeyLocation FindFirst(GroupId shard) => KeyLocation.ForUnmoved(shard);

        public void Learn(CommandReply reply)
        {
            if (reply.Moved is var (home, stay))
            {
                _homes[home] = _homes.GetValueOrDefault(home, KeyRangeMap.Empty).With(stay);
            }
        }
    }

    private sealed class BuiltReplica(ReplicatedMachine machine) : IBuiltReplica
    {
        public ExecutedEntry Execute(long slot, byte[] entry)
        {
            var replies = new List<byte[]>();
            machine.Apply(new Slot(slot), Entry.Read(entry), replies);
            var released = new WireWriter();
            foreach (var (id, reply) in machine.Released)
            {
                id.Write(released);
                CommandBatch.WriteReply(reply, released);
            }

            return new ExecutedEntry([.. replies], released.ToArray(), [.. machine.TakeCuts().SelectMany(static cut => cut.Parts)], machine.Digest());
        }

        public byte[] Read(byte[] batch) => machine.Read(batch);

        public string FootprintOf(byte[] invocation)
        {
            var footprint = machine.GetFootprint(invocation);
            return footprint.IsEverything ? "everything" : string.Join(", ", footprint.Items.ToArray().Select(static item => $"{(item.IsWrite ? "writes" : "reads")} [{item.From}, {item.To}]"));
        }

        public IReadOnlyList<(string To, long Newest)> Outgoing()
        {
            var outgoing = new List<(GroupId To, long Oldest, long Newest)>();
            machine.ListOutgoing(outgoing);
            return [.. outgoing.Select(static waiting => (waiting.To.Name, waiting.Newest))];
        }

        public byte[] PackOutgoing(string to, long after, int bytesMax) => machine.PackOutgoing(new GroupId(to), after, bytesMax);

        public byte[][] PackDue(long nowMs) => machine.PackDue(nowMs, 3);

        public byte[] Snapshot()
        {
            var writer = new WireWriter();
            machine.Capture().Write(writer);
            return writer.ToArray();
        }
    }
}
#endif
