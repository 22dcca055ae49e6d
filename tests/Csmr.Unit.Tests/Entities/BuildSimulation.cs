using System.Buffers;
using Csmr.Entities;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.TestKit.Simulation;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities;

/// <summary>
/// Three servers share one log. They lag, restart with any of four builds, take snapshots, free builds and lose disks. Each build adds
/// another amount to a total, so an entry that is executed by the wrong build gives another answer.
/// </summary>
internal sealed class BuildSimulation
{
    private static readonly Member[] Members = [.. Enumerable.Range(0, 3).Select(static i => new Member(new ReplicaId(i), Node: $"{i}"))];

    private static readonly Dictionary<string, IStateMachineType> EntityBuilds = new()
    {
        ["1"] = new EntityType(typeof(One)),
        ["10"] = new EntityType(typeof(Ten)),
        ["100"] = new EntityType(typeof(Hundred)),
        ["1000"] = new EntityType(typeof(Thousand)),
    };

    private static readonly Dictionary<string, IStateMachineType> OwnBuilds =
        EntityBuilds.Keys.ToDictionary(static id => id, static IStateMachineType (id) => new Adder(long.Parse(id)));

    private readonly SimulationRandom _random;
    private readonly Dictionary<string, IStateMachineType> _builds;
    private readonly List<(Entry Entry, string Answer)> _log = [];
    private readonly Server[] _servers;
    private string? _named;
    private long _total;

    public BuildSimulation(ulong seed, bool isEntity)
    {
        (_random, _builds) = (new SimulationRandom(seed), isEntity ? EntityBuilds : OwnBuilds);
        _servers = [new(this), new(this), new(this)];
        _log.Add((Entry.Read(Entry.Pack(1, GroupConfiguration.Initial(Members).Raised(Levels.Newest, 1))), ""));
    }

    public int Switches { get; private set; }

    public int Fetches { get; private set; }

    public int Freed { get; private set; }

    public void Run(int steps)
    {
        var rollout = "1";
        for (var step = 0; step < steps; step++)
        {
            var server = _servers[_random.Below(_servers.Length)];
            switch (_random.Below(100))
            {
                case < 4:
                    rollout = _builds.Keys.ElementAt(_random.Below(_builds.Count));
                    break;
                case < 30:
                    server.Start(rollout);
                    break;
                case < 31 when _named is not null && Array.TrueForAll(_servers, static one => !one.IsNew):
                    _servers[Array.IndexOf(_servers, server)] = new Server(this, rollout) { IsNew = true };
                    break;
                case < 45:
                    server.TakeSnapshot();
                    break;
                case < 60:
                    server.Execute(_random.Below(4));
                    break;
                default:
                    Lead(server, mayAdd: true);
                    break;
            }
        }

        // L1: when all run one build, all get there.
        Array.ForEach(_servers, server => server.Start(rollout));
        Array.ForEach([.. _servers, .. _servers], server => Lead(server, mayAdd: false));
        Assert.All(_servers, server =>
            Assert.Equal((rollout, _servers[0].Machine!.Digest()), (server.Machine!.Build, server.Machine.Digest())));
    }

    private void Lead(Server leader, bool mayAdd)
    {
        if (leader.Execute(int.MaxValue) is not { } machine)
        {
            return;
        }

        if (machine.Build != leader.Running
            && BuildSwitch.FindBehind(Members, leader.Running, node => _servers[int.Parse(node)].Running) is [])
        {
            Append(BuildSwitch.Pack(machine.Code.Id, leader.Running), "true");
            (_named, Switches) = (leader.Running, Switches + 1);
        }
        else if (mayAdd && (_named is not null || _builds == OwnBuilds))
        {
            var call = new WireWriter();
            new Invocation(_builds[leader.Running].Definition.Find("add")!, [Value.Of("key")]).Write(call);
            Append(call.ToArray(), $"{_total += long.Parse(_named ?? "1")}");
        }

        leader.Execute(int.MaxValue);
    }

    private void Append(byte[] invocation, string answer)
    {
        var batch = new WireWriter();
        CommandBatch.Write([new Command(new RequestId(new SessionId(1, 1), _log.Count, 0), 60_000, _log.Count, false, invocation)], batch);
        _log.Add((new Entry(1, [batch.ToArray()]), answer));
    }

    private sealed class Server : IBuilds
    {
        private readonly BuildSimulation _world;
        private KeptBuilds _kept = KeptBuilds.None;
        private byte[]? _snapshot;
        private Slot _lastAtStart;

        public Server(BuildSimulation world, string build = "1")
        {
            _world = world;
            Start(build);
        }

        /// <summary>Whether it has begun with an empty disk, and has no snapshot of a build that it keeps.</summary>
        public bool IsNew { get; set; }

        public string Running => _kept.Ids[^1];

        /// <summary>Null while it waits for a snapshot.</summary>
        public ReplicatedMachine? Machine { get; private set; }

        public string First => _kept.First ?? Running;

        public bool HasEarlier => !_kept.IsReleased;

        public bool Has(string build) => _kept.Ids.Contains(build);

        public MachineBuild? Find(string build) =>
            Has(build) ? new(build, _world._builds[build], MachineSettings.Defaults(_world._builds[build].Definition)) : null;

        public void Release()
        {
            _world.Freed += _kept.Ids.Length - _kept.Release().Ids.Length;
            _kept = _kept.Release();
        }

        public void Start(string build)
        {
            (_kept, _lastAtStart) = (_kept.Start(build, Levels.Newest), new Slot(_world._log.Count));
            Load();
        }

        public ReplicatedMachine? Execute(int entries)
        {
            if (Machine is null)
            {
                Fetch();
            }

            var answers = new List<(string Expected, string Given)>();
            try
            {
                for (; Machine is not null && entries > 0 && Machine.AppliedUpTo.Number < _world._log.Count; entries--)
                {
                    var ((entry, answer), replies) = (_world._log[(int)Machine.AppliedUpTo.Number], new List<byte[]>());
                    Machine.Apply(Machine.AppliedUpTo.Next, entry, replies);
                    answers.AddRange(replies.Select(reply => (answer, $"{CommandBatch.ReadReplies(reply, 1)[0].Outcome!.Fields[0]}")));
                }
            }
            catch (MissingBuildException missing)
            {
                Assert.True(IsNew, $"G2, G3: a server that has kept its disk lacks build {missing.Build}");
                Machine = null;
            }

            // A new server guesses the build of the entries before the first switch, and drops that state there.
            var isGuess = IsNew && Machine?.Build is null;
            Assert.True(isGuess || answers.TrueForAll(static one => one.Expected == one.Given), $"G1: {string.Join(", ", answers)}");
            return Machine;
        }

        public void TakeSnapshot()
        {
            if (Machine?.Capture() is { } view && (!IsNew || view.Build is not null))
            {
                _snapshot = Write(view);
                IsNew &= view.Slot.Number < _world._log.Count;
                if (KeptBuilds.MayRelease(Running, view.Build, view.Slot, _lastAtStart))
                {
                    Release();
                }
            }
        }

        private static byte[] Write(MachineView view)
        {
            var bytes = new ArrayBufferWriter<byte>();
            view.Write(bytes);
            return bytes.WrittenSpan.ToArray();
        }

        private void Fetch()
        {
            var source = _world._servers.First(static server => !server.IsNew).Execute(int.MaxValue)!;
            if (source.Build is { } build && Has(build))
            {
                (_snapshot, IsNew) = (Write(source.Capture()), false);
                _world.Fetches++;
                Load();
            }
        }

        private void Load()
        {
            var running = Find(Running)!;
            try
            {
                Machine = new ReplicatedMachine(running, new GroupId("total"), language: null, this);
                if (_snapshot is not null)
                {
                    Machine.Restore(_snapshot);
                }
            }
            catch (MissingBuildException missing)
            {
                Assert.Fail($"G3: the server lacks build {missing.Build} of its own snapshot");
            }
        }
    }

    private abstract class Total
    {
        private long _total;

        protected abstract long Amount { get; }

        public long Add() => _total += Amount;
    }

    [Entity("total")]
    [Creates]
    private sealed class One : Total
    {
        protected override long Amount => 1;
    }

    [Entity("total")]
    [Creates]
    private sealed class Ten : Total
    {
        protected override long Amount => 10;
    }

    [Entity("total")]
    [Creates]
    private sealed class Hundred : Total
    {
        protected override long Amount => 100;
    }

    [Entity("total")]
    [Creates]
    private sealed class Thousand : Total
    {
        protected override long Amount => 1000;
    }

    private sealed class Adder(long amount) : IStateMachineType, IStateMachine
    {
        private long _total;

        public MachineDefinition Definition => field ??= new("total", "A total.",
        [
            new OperationDefinition
            {
                Name = "add",
                Summary = "Adds.",
                Access = OperationAccess.Update,
                Parameters = [ParameterDefinition.Key("key", "Any.")],
                Fields = [new FieldDefinition("total", ValueTypes.Long, "The total.")],
            },
        ]);

        public IStateMachine Create(MachineSettings settings) => new Adder(amount);

        public Outcome Apply(Invocation invocation, in ApplyContext context) => Outcome.Done(Value.Of(_total += amount));

        public Footprint FootprintOf(Invocation invocation) => Footprint.Everything;

        public void Snapshot(IBufferWriter<byte> output) => output.Write(BitConverter.GetBytes(_total));

        public void Restore(ReadOnlyMemory<byte> snapshot) => _total = BitConverter.ToInt64(snapshot.Span);
    }
}
