using Csmr.Composition.Plans;
using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Released;

/// <content>What clients call.</content>
internal sealed partial class ReplayWalk
{
    private const long RetentionMs = 25 * 3_600_000;

    private long _keys;

    /// <summary>A client calls an operation at a gateway, which may run either build.</summary>
    private void Call()
    {
        var operation = _operations[_random.Below(_operations.Length)];
        var arguments = FollowLastAnswer(operation, new CallArguments(_arguments).Next(operation));
        var gateways = _gateways[_random.Below(GatewayCount)];

        // Releases without csmr/v3 read their manifests in their own way. So only their gateways write their logs.
        var senders = level < Replay.ThirdManifestVersion ? [gateways[1], gateways[1]] : gateways;
        var sent = Array.ConvertAll(senders, gateway => gateway.Send(operation.UniqueName, arguments));
        var (today, there) = (string.Join(", ", sent[0]), string.Join(", ", sent[1]));
        if (today != there)
        {
            throw new ViolationException("B4", $"call {operation.Name} {System.Text.Encoding.UTF8.GetString(arguments)} is sent as {today} today, and as {there} there");
        }

        reached.Add($"call {operation.Name}");
        Send(new Called(operation.Name, operation, arguments), sent[_random.Below(sent.Length)], operation.Access == OperationAccess.Read);
    }

    private void Send(Called called, IReadOnlyList<SentCall> calls, bool isRead)
    {
        foreach (var call in calls.Where(static call => !call.IsComposite))
        {
            _groups[call.Group].CompareFootprints(call.Body);
            if (isRead)
            {
                // With a question beside it whether a request is known, as gateways ask it when keys were moved.
                var question = new RequestStatusQuery(new RequestId(new SessionId(5, (ulong)_random.Between(1, _keys + 1)), 1), 0, 0).Pack();
                Hear(_groups[call.Group].Read(call.Body, question));
                return;
            }
        }

        if (calls.Count > 0)
        {
            var command = MayBeTentative(Command(calls[0].Body, calls[0].IsComposite), calls);
            _called[command.Id] = called;
            foreach (var call in calls)
            {
                // Gateways stop between any two sends.
                Send(call.Group, command, isLost: calls.Count > 1 && _random.Chance(50));
            }
        }
    }

    /// <summary>A machine is called with arguments out of all bounds, or with what it does not know.</summary>
    private void CallDirectly()
    {
        var group = Any();
        var generator = new InvocationGenerator(WithExamples(group.Plan.Definition), (int)_random.Between(0, int.MaxValue));
        var invocation = generator.NextUnbounded();
        var writer = new WireWriter();
        switch (_random.Below(6))
        {
            case 0:
                Invocation.Pack(writer, "no-such-operation", invocation.Arguments);
                break;
            case 1:
                Invocation.Pack(writer, invocation.Operation.Name, [.. invocation.Arguments, Value.Of(1)]);
                break;
            case 2:
                Invocation.Pack(writer, invocation.Operation.Name, [.. invocation.Arguments.ToArray().Select(static _ => Value.Of(true))]);
                break;
            default:
                invocation.Write(writer);
                break;
        }

        group.CompareFootprints(writer.ToArray());
        Hear(group.Read(writer.ToArray()));
        Send(group.Name, Command(writer.ToArray(), isComposite: false), isLost: false);
    }

    /// <summary>The generator takes lists from examples, which the operations of workflows lack.</summary>
    private static MachineDefinition WithExamples(MachineDefinition machine)
    {
        return machine.Name == "workflow" ? new MachineDefinition(machine.Name, "", [.. machine.Operations.Select(AddExamples)]) : machine;

        static OperationDefinition AddExamples(OperationDefinition operation) =>
            operation with { Parameters = [.. operation.Parameters.Select(static one => one with { Example = one.Example ?? "[]" })] };
    }

    /// <summary>A command of a gateway, of a client's session, or with a key.</summary>
    private Command Command(byte[] body, bool isComposite)
    {
        var timeMs = _groups.Values.Max(static group => group.TimeMs);
        var kind = _random.Below(10);
        var session = kind < 4 ? new SessionId(5, (ulong)++_keys) : new SessionId(kind < 7 ? 6UL : 7UL, (ulong)_random.Below(3));
        var sequence = _sequences[session] = _sequences.GetValueOrDefault(session) + 1;
        var expiresAtMs = timeMs + _random.Below(20) switch
        {
            0 => -_random.Below(1000),
            1 => RetentionMs + 10_000,
            < 5 => _random.Between(10, 1000),
            _ => _random.Between(10_000, 150_000),
        };
        var id = new RequestId(session, sequence, _random.Chance(100) ? _random.Below(3) : 0);
        return new Command(id, expiresAtMs, kind < 4 ? 0 : Math.Max(0, sequence - _random.Below(6)), IsCallerSession: kind >= 7, body, isComposite)
        {
            SuggestedClock = isComposite && _random.Chance(700) ? (timeMs * 1000) + _random.Below(1000) : 0,
        };
    }

    private void Send(string group, Command command, bool isLost)
    {
        var writer = new WireWriter();
        CommandBatch.Write([command], writer);
        var flight = new Flight(group, writer.ToArray(), 1);
        _sent.Add(flight);
        if (!isLost)
        {
            _flights.Add(flight);
        }
    }

    /// <summary>What was sent before comes once more: as it was, with others, or with its id for something else.</summary>
    private Flight Again(Flight flight)
    {
        if (flight.Commands == 0 || _random.Chance(400))
        {
            return flight;
        }

        var commands = CommandBatch.Read(flight.Proposal).ToList();
        var other = CommandBatch.Read(_sent.FindLast(sent => sent.Group == flight.Group && sent.Commands > 0)!.Proposal)[0];
        commands.Add(_random.Chance(500) ? other : commands[0] with
        {
            Invocation = other.Invocation,
            IsComposite = other.IsComposite,
            AllowsTentative = commands[0].AllowsTentative && other.IsComposite,
            GiveUp = other.IsComposite ? commands[0].GiveUp : GiveUpRule.Never,
        });
        var writer = new WireWriter();
        CommandBatch.Write(commands, writer);
        return new Flight(flight.Group, writer.ToArray(), commands.Count);
    }

    private Flight Damaged(Flight flight)
    {
        byte[] bytes = [.. flight.Proposal];
        bytes[_random.Below(bytes.Length)] = (byte)_random.Below(256);
        reached.Add("damaged");
        _hasDamagedMove |= CommandBatch.Read(flight.Proposal).Any(command => _jobs.GetValueOrDefault(command.Id) == "moved");
        return new Flight(flight.Group, _random.Chance(300) || IsOfLaterRelease(bytes) ? bytes[..^1] : bytes, 0);
    }

    // A changed byte can make a valid command of a later release. A gateway sends such a command only if all replicas know it.
    private bool IsOfLaterRelease(byte[] proposal)
    {
        try
        {
            return level < Replay.ExecutesTentatively && CommandBatch.Read(proposal).Any(static command => command.AllowsTentative);
        }
        catch (WireFormatException)
        {
            return false;
        }
    }
}
