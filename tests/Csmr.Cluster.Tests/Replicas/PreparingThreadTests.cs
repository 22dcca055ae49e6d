using System.Buffers;
using System.Text.Json;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Entities;
using Csmr.Grains.Moves;
using Csmr.Grains.Replicas.Preparing;
using Csmr.UserCode;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>Services with <c>threads</c>, on real threads and silos.</summary>
public sealed class PreparingThreadTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: threaded}
        nodes: [n1, n2, n3]
        services:
          tickets: {machine: ticket, threads: 4, spares: 1}
          watched: {machine: watched, threads: 4}
        compose:
          api: {add: [{from: tickets, only: [punch]}, {from: watched}]}
        expose: [api]
        """;

    private const int Keys = 16;

    /// <summary>Each piece of work waits until all threads have one.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void Threads_WorkSideBySide_AndDoEachPieceOnce(int threads)
    {
        using var together = new Barrier(threads);
        var done = new int[threads * 5];

        new PreparingThreads(threads).Run(done.Length, index =>
            Interlocked.Add(ref done[index], together.SignalAndWait(TimeSpan.FromMinutes(1)) ? 1 : 100));

        Assert.All(done, static times => Assert.Equal(1, times));
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Calls_AreDoneOnce_ThroughAKeyMoveAndAFailover()
    {
        var watched = new WatchedMachine();
        var plan = SamplePlan.OfText(Manifest, MachineAssemblies.GetEntity(typeof(Ticket)), watched);
        await using var cluster = await SiloCluster.StartForFailoverAsync(plan);
        var round = 0;
        await Until.TrueAsync(async () => await PunchAllAsync() && watched.HasPrepared, "calls are prepared");

        var moves = cluster.ServicesOf("gateway").GetRequiredService<IKeyMoves>();
        moves.Move(new GroupId("tickets"), "k1", null, new GroupId("tickets.spare0"));
        await Until.TrueAsync(async () => await PunchAllAsync() && (await moves.ListMovedAsync()).Count > 0, "the keys are moved");

        var (leader, underWay) = (await cluster.LeaderAsync("tickets.spare0"), PunchAllAsync());
        await cluster.KillSiloAsync(leader);
        await underWay;
        await cluster.StartSiloAsync(leader);
        await PunchAllAsync();
        await cluster.UntilEqualAsync("tickets", 3);
        await cluster.UntilEqualAsync("tickets.spare0", 3);

        async Task<bool> PunchAllAsync()
        {
            var number = ++round;
            await Task.WhenAll(Enumerable.Range(0, Keys).Select(async key =>
            {
                var arguments = $$"""{"key": "k{{key}}"}""";
                var reply = await cluster.CallAsync("punch", arguments, key: $"{key}-{number}", timeoutMs: 60_000);
                Assert.True(reply.Status == CallStatus.Done, reply.Message);
                Assert.Equal(number, JsonElement.Parse(reply.Body).GetProperty("result").GetInt32());
                Assert.Equal(CallStatus.Done, (await cluster.CallAsync("look", arguments, timeoutMs: 60_000)).Status);
            }));
            return true;
        }
    }

    [Entity]
    [Creates]
    public sealed class Ticket
    {
        private int _holes;

        public int Punch() => ++_holes;
    }

    /// <summary>A machine without a state, which tells whether a replica has tried to prepare a read.</summary>
    private sealed class WatchedMachine : IStateMachineType, IParallelStateMachine
    {
        private volatile bool _hasPrepared;

        public bool HasPrepared => _hasPrepared;

        public MachineDefinition Definition { get; } = new("watched", "Does nothing.",
        [
            new OperationDefinition
            {
                Name = "look",
                Summary = "Does nothing.",
                Access = OperationAccess.Read,
                Parameters = [ParameterDefinition.Key("key", "The key.")],
                Fields = [new FieldDefinition("ok", ValueType.Bool, "True.")],
                KeyParameters = ["key"],
            },
        ]);

        public IStateMachine Create(MachineSettings settings) => this;

        public Outcome Apply(Invocation invocation, in ApplyContext context) => Outcome.Done(Value.Of(true));

        public IPreparedCall? Prepare(Invocation invocation, in ApplyContext context)
        {
            _hasPrepared = true;
            return null;
        }

        public Footprint FootprintOf(Invocation invocation) => Footprint.Read(invocation[0].AsString());

        public void Snapshot(IBufferWriter<byte> output) => output.Write<byte>([1]);

        public void Restore(ReadOnlyMemory<byte> snapshot) => Assert.Equal([1], snapshot.ToArray());
    }
}
