using System.Text;
using System.Text.Json.Nodes;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;

namespace Csmr.Simulation.Tests.Released;

/// <content>What happens above the first level. A run at the first level draws nothing here.</content>
internal sealed partial class ReplayWalk
{
    private static readonly string[] Followed = ["key", "owner", "queue", "name", "job", "token"];

    private readonly Dictionary<TwinGroup, long> _raisedAt = [];
    private readonly Dictionary<RequestId, Called> _called = [];

    // By service, the arguments and the answer of the last call that has handed out a token.
    private readonly Dictionary<string, JsonObject> _lastAnswers = new(StringComparer.Ordinal);

    /// <summary>Most clusters are new. The others have data of the first level, and their groups are raised one by one.</summary>
    private void PlanRaises()
    {
        if (level == Levels.First)
        {
            return;
        }

        var first = _random.Chance(250) ? _random.Between(50, StepsMax / 2) : 0;
        foreach (var group in _groups.Values)
        {
            _raisedAt.Add(group, first == 0 ? 0 : first + _random.Below(20));
        }
    }

    private void RaiseInTime()
    {
        foreach (var (group, _) in _raisedAt.Where(raise => raise.Value == _step))
        {
            group.Configuration = group.Configuration.Raised(level, MachineDefinition.FirstVersion);
            group.Execute(Entry.Pack(group.TimeMs, group.Configuration));
            reached.Add(_step == 0 ? "raised when new" : "raised with data");
        }
    }

    /// <summary>Time passes, and a leader of either build proposes what is due: values expire, and schedules get their next runs.</summary>
    private void ProposeDue()
    {
        if (level == Levels.First || !_random.Chance(100))
        {
            return;
        }

        var (passedMs, build) = (_random.Below(500), _random.Below(builds.Length));
        foreach (var group in _groups.Values)
        {
            group.TimeMs += passedMs;
            foreach (var due in group.PackDue(build))
            {
                var command = Command(due, isComposite: false);
                _called[command.Id] = new Called($"due at {group.Plan.Definition.Name}", null, []);
                Send(group.Name, command, isLost: false);
            }
        }
    }

    /// <summary>A gateway allows a tentative execution, and lets groups give the call up, if all groups of the call have the level.</summary>
    private Command MayBeTentative(Command command, IReadOnlyList<SentCall> calls) => command with
    {
        AllowsTentative = command.SuggestedClock > 0
            && calls.All(call => _groups[call.Group].Configuration.Level >= Replay.ExecutesTentatively)
            && _random.Chance(700),
        GiveUp = command.IsComposite && calls.All(call => _groups[call.Group].Configuration.Level >= Replay.GivesCallsUp)
            ? GiveUpRule.UntilPromised
            : GiveUpRule.Never,
    };

    /// <summary>A leader writes into its log that all calls that wait now have waited too long.</summary>
    private void DeclareOverdue()
    {
        if (level >= Replay.GivesCallsUp && _random.Chance(20) && Any() is { Configuration.Level: >= Replay.GivesCallsUp } group)
        {
            _flights.Add(new Flight(group.Name, new CallsOverdue(group.TimeMs).Pack(), 0));
        }
    }

    /// <summary>Counts the calls that did not answer "no" or "nothing".</summary>
    private void CountEffect(RequestId? id, Outcome outcome)
    {
        if (id is null || outcome is not { IsDone: true, IsNegative: false } || !_called.TryGetValue(id.Value, out var called))
        {
            return;
        }

        reached.Add($"effect of {called.Name}");
        if (called.Name == "claim" && outcome.Fields is [_, { Kind: ValueKind.Bool } isHeld, ..] && !isHeld.AsBool())
        {
            reached.Add("claim waits");
        }

        if (called.Operation is { Steps: [var step] } && step.Operation.Fields.Any(static field => field.Name == "token"))
        {
            var known = _lastAnswers[step.Service] = JsonNode.Parse(called.Arguments)!.AsObject();
            foreach (var (field, value) in step.Operation.Fields.Zip(outcome.Fields.ToArray()))
            {
                known[field.Name] = value.Kind == ValueKind.Long ? value.AsLong()
                    : value.Kind == ValueKind.String ? value.AsString()
                    : null;
            }
        }
    }

    /// <summary>A worker goes on with the job, run or claim that it has got. Drawn arguments would hardly ever name it.</summary>
    private byte[] FollowLastAnswer(OperationPlan operation, byte[] arguments)
    {
        if (level == Levels.First || !_lastAnswers.TryGetValue(operation.Steps[0].Service, out var known) || _random.Chance(300))
        {
            return arguments;
        }

        var drawn = JsonNode.Parse(arguments)!.AsObject();
        foreach (var name in operation.Parameters.Select(static parameter => parameter.Name).Intersect(Followed))
        {
            if (known[name] is { } value)
            {
                drawn[name] = value.DeepClone();
            }
        }

        // An answer may show what a direct call has stored out of all bounds. No gateway takes that as an argument.
        var followed = Encoding.UTF8.GetBytes(drawn.ToJsonString());
        return ArgumentBinder.TryBind(operation.Parameters, followed, out _, out _) ? followed : arguments;
    }

    /// <summary>What a command was sent for: a client's call, or an update that is due.</summary>
    private sealed record Called(string Name, OperationPlan? Operation, byte[] Arguments);
}
