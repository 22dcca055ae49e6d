using System.Buffers.Text;
using System.Buffers;
using System.Text.Json;
using Csmr.Changes;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Unit.Tests.Changes;

/// <summary>A user's machine is followed, from its manifest to the pages of a client.</summary>
public sealed class OwnMachineChangesTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: own}
        services:
          scores: {machine: scores}
        compose:
          api:
            extend: scores
            operations:
              both:
                in: {first: long, second: long}
                steps:
                  - {id: one, call: scores.set, with: {name: ann, points: $in.first}}
                  - {id: other, call: scores.set, with: {name: bob, points: $in.second}}
                return: {ok: true}
        expose: [api]
        changes: [scores]
        """;

    private static readonly Plan Plan =
        ManifestCompiler.Compile(ManifestSource.FromText("own.yaml", Manifest), MachineCatalog.Empty.With(new ScoresType())).Plan!;

    private readonly FollowedGroup _group = new(Plan.Groups[0]);
    private string? _after;
    private ulong _requests;

    [Fact]
    public void Manifest_LetsTheReadersOfTheMachineFollow()
    {
        Assert.True(Plan.Groups[0].IsFollowed);
        Assert.Equal("points", Assert.Single(Assert.Single(Plan.Followed).Readers).Name);
    }

    [Fact]
    public void Follower_GetsAllKeys_AndThenEachChange()
    {
        Set("bob", 2);
        Set("ann", 1);
        Assert.Equal(["reset start", "put ann 1", "put bob 2", "synced"], ReadEvents());
        Set("ann", 3);
        Set("bob", 0);
        Assert.Equal(["put ann 3", "delete bob"], ReadEvents());
        Assert.True(_group.HasEqualReplicas);
    }

    /// <summary>The machine reports changes also while it rolls a step back.</summary>
    [Fact]
    public void Follower_HearsNothingOfStepsThatAreRolledBack()
    {
        Assert.Equal(["reset start", "synced"], ReadEvents());
        SetBoth(1, 2);
        SetBoth(3, -1);
        Assert.Equal(["put ann 1", "put bob 2"], ReadEvents());
    }

    [Fact]
    public void Change_WakesTheFeedOfAGateway()
    {
        var (leader, slot) = (_group.Leader, _group.Leader.AppliedUpTo.Number);
        leader.Writes.Watch();
        Assert.False(IsTouched());
        Set("ann", 1);
        Assert.True(IsTouched());

        bool IsTouched() =>
            leader.Writes.MayHaveWritten(slot, write => leader.GetFootprint(ChangeQuery.AllKeys).ConflictsWith(write.Footprint));
    }

    /// <summary>Gateways of the previous release ask without <see cref="ChangeQuery.Moves"/>, and their ids begin with 1.</summary>
    [Fact]
    public void Follower_OfThePreviousRelease_IsServed_AndGetsAResetAtTodaysGateway()
    {
        Set("ann", 1);
        var first = _group.Ask(0, new ChangeQuery(null, "", MissingFrom: "", Limit: 10));
        Set("bob", 2);
        var next = _group.Ask(0, new ChangeQuery(first.End, "", MissingFrom: null, Limit: 10));
        Assert.Equal("ann", Assert.Single(first.Keys).Key);
        Assert.Equal("bob", Assert.Single(next.Changes).Change.Key);

        ReadEvents();
        var id = Base64Url.DecodeFromChars(_after);
        id[0] = 1;
        _after = Base64Url.EncodeToString(id);
        Assert.Equal(["reset history-lost", "put ann 1", "put bob 2", "synced"], ReadEvents());
    }

    [Fact]
    public void Defects_OfTheMachine_StopNoReplica()
    {
        Assert.Equal(["reset start", "synced"], ReadEvents());
        Set(Scores.Defective, 1);
        Assert.Equal(["reset history-lost"], ReadEvents());
        Assert.Equal("machine-failed", _group.Read(0, new ChangeQuery(null, "", "", 10).Pack()).Code);
        Assert.True(_group.HasEqualReplicas);
    }

    private void Set(string name, long points) =>
        _group.Apply(FollowedGroup.Pack(ToCommand(TransferOperations.Pack("set", Value.Of(name), Value.Of(points)))));

    private void SetBoth(long first, long second)
    {
        var call = new PlanRun(Plan.Operations.Single(static one => one.Name == "both"), [Value.Of(first), Value.Of(second)]).Call;
        var command = ToCommand(new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack());
        _group.Apply(FollowedGroup.Pack(command with { IsComposite = true }));
    }

    private Command ToCommand(byte[] invocation) => new(new RequestId(new SessionId(1, ++_requests), 1), 2_000_000, 0, false, invocation);

    private string[] ReadEvents()
    {
        var follower = Follower.Create(Plan.Followed[0].All, "", _after)!;
        foreach (var (group, query) in follower.Ask())
        {
            follower.Take(group, _group.Ask(0, query));
        }

        var page = JsonElement.Parse(follower.Finish());
        _after = page.GetProperty("next").GetString();
        return [.. page.GetProperty("result").EnumerateArray().Select(static one => string.Join(
            ' ', one.EnumerateObject().Where(static part => part.Name is not ("id" or "version" or "isLast"))
                .Select(static part => part.Value)))];
    }

    private sealed class ScoresType : IStateMachineType
    {
        public MachineDefinition Definition { get; } = new("scores", "Points by name.",
        [
            Define("points", OperationAccess.Read),
            Define("set", OperationAccess.Update, new ParameterDefinition("points", ValueTypes.Long, "The points; 0 removes the name.")),
        ]);

        public IStateMachine Create(MachineSettings settings) => new Scores(new());

        private static OperationDefinition Define(string name, OperationAccess access, params ParameterDefinition[] further) => new()
        {
            Name = name,
            Summary = "Reads or sets the points of a name.",
            Access = access,
            Parameters = [ParameterDefinition.Key("name", "The name."), .. further],
            Fields = [new FieldDefinition("points", ValueTypes.Long, "The points.")],
            KeyParameters = ["name"],
            Refusals = [new RefusalDefinition("scores.negative", "The points are below 0.")],
        };
    }

    private sealed class Scores(OrderedMap<OrdinalKey, long> scores) : IFollowableStore, IUndoableStateMachine
    {
        public const string Defective = "defective";

        public string ReadOperation => "points";

        public List<Change>? Changes { get; set; }

        public IFollowableStore Copy() => new Scores(scores.Copy());

        public IEnumerable<Change> ReadFrom(string key) => scores.TryGet(Defective, out _)
            ? throw new InvalidOperationException("a defect")
            : scores.From(key).Select(static score => Change.Put(score.Key.Text, Value.Of(score.Value)));

        public Outcome Apply(Invocation invocation, in ApplyContext context)
        {
            if (invocation.Operation.Name == "set")
            {
                if (invocation[1].AsLong() < 0)
                {
                    return Outcome.Refused("scores.negative", "The points are below 0.");
                }

                Set(invocation[0].AsString(), invocation[1].AsLong());
            }

            return Outcome.Done(Value.Of(Get(invocation[0].AsString())));
        }

        public Footprint FootprintOf(Invocation invocation) => Footprint.Write(invocation[0].AsString());

        public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context) =>
            JsonSerializer.SerializeToUtf8Bytes(KeyValuePair.Create(invocation[0].AsString(), Get(invocation[0].AsString())));

        public void PutBack(ReadOnlyMemory<byte> saved)
        {
            var (name, points) = JsonSerializer.Deserialize<KeyValuePair<string, long>>(saved.Span);
            Set(name, points);
        }

        public void Snapshot(IBufferWriter<byte> output) =>
            output.Write(JsonSerializer.SerializeToUtf8Bytes(scores.All().Select(static score => $"{score.Key.Text} {score.Value}")));

        public void Restore(ReadOnlyMemory<byte> snapshot) => throw new NotSupportedException();

        private long Get(string name) => scores.TryGet(name, out var points) ? points : 0;

        private void Set(string name, long points)
        {
            if (points == 0)
            {
                scores.Remove(name);
                Changes?.Add(new Change(ChangeKind.Delete, name));
                return;
            }

            scores.Set(name, points);
            Changes?.Add(name == Defective ? default : Change.Put(name, Value.Of(points)));
        }
    }
}
