using System.Text;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>
/// Draws calls of a queue or of schedules that meet each other. Calls from the definition alone seldom name a job with its token, and
/// never have a valid cron expression.
/// </summary>
internal sealed class WorkCalls(MachineDefinition machine, int seed)
{
    private static readonly string[] Queues = ["a", "a", "a\0", "\uE000"];
    private static readonly string[] Rare = ["purge", "purge-results", "set-limits", "configure-queue", "unschedule"];
    private static readonly string[] Crons = ["* * * * *", "*/2 * * * *"];
    private static readonly string[] MissedRules = ["once", "skip", "all"];

    private readonly Random _random = new(seed);
    private readonly InvocationGenerator _any = new(machine, seed);
    private readonly List<Work> _added = [new("a", Job: 1)];
    private readonly List<Work> _held = [new("a", Job: 1, Token: 1)];

    /// <summary>Settings under which jobs soon die, and queues are soon full.</summary>
    public static (string Name, Value Value)[] DrawSettings(MachineDefinition machine, int seed) => machine.Name != "queue" ? [] :
        [("leaseSecondsDefault", Value.Of(5)), ("attemptsMax", Value.Of((seed % 3) + 1)), ("deadMax", Value.Of(4)), ("jobsMax", Value.Of(30))];

    public Invocation Next(int level)
    {
        var call = _any.Next(DrawOperation(level));
        var known = call.Operation.Parameters.Any(static one => one.Name is "token" or "jobs") ? PickLate(_held, 4)
            : call.Operation.IndexOf("job") >= 0 ? PickLate(_added, 15)
            : new Work(Pick(Queues), Name: $"n{_random.Next(5)}");
        return new Invocation(
            call.Operation, [.. call.Operation.Parameters.Select((one, at) => one.Since > level ? Value.Null : Aim(one, known) ?? call[at])]);
    }

    /// <summary>Notes the job or the run of an answer.</summary>
    public void See(Invocation call, Outcome outcome)
    {
        if (outcome is not { IsDone: true, Fields: [{ IsNull: false } first, ..] fields })
        {
            return;
        }

        switch (call.Operation.Name)
        {
            case "enqueue":
                _added.Add(new Work(call[0].AsString(), first.AsLong()));
                break;
            case "take":
                _held.Add(new Work(call[0].AsString(), first.AsLong(), fields[2].AsLong()));
                break;
            case "take-run":
                _held.Add(new Work(call[0].AsString(), Token: fields[3].AsLong(), Name: first.AsString()));
                break;
        }
    }

    private OperationDefinition DrawOperation(int level)
    {
        string[] usual = machine.Name == "queue" ? ["enqueue", "take"] : ["take-run"];
        var drawn = _random.Next(3) == 0 ? machine.Find(Pick(usual))! : Pick(machine.Operations);
        return drawn.Since > level || (Rare.Contains(drawn.Name) && _random.Next(4) > 0) ? DrawOperation(level) : drawn;
    }

    private Value? Aim(ParameterDefinition parameter, Work known) => parameter.Name switch
    {
        "queue" => Value.Of(known.Queue),
        "name" => Value.Of(known.Name),
        "job" => Value.Of(known.Job),
        "token" => Value.Of(known.Token),
        "jobs" => Value.OfJson(Encoding.UTF8.GetBytes($$"""[{"job":{{known.Job}},"token":{{known.Token}},"value":5}]""")),
        "cron" => Value.Of(Pick(Crons)),
        "missed" => Value.Of(Pick(MissedRules)),
        "timeZone" or "bodyBytesMax" => Value.Null,
        "orderKey" => OrNull(Value.Of($"k{_random.Next(2)}")),
        "id" => OrNull(Value.Of($"i{_random.Next(9)}")),
        "priority" => OrNull(Value.Of(_random.Next(-2, 3))),
        "after" when parameter.Type.Carrier == ValueKind.Long => null,
        _ when parameter is { IsOptional: true, Type.Carrier: ValueKind.Long } => OrNull(Value.Of(_random.Next(1, 9))),
        _ => null,
    };

    private Value OrNull(Value value) => _random.Next(2) == 0 ? Value.Null : value;

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private Work PickLate(List<Work> works, int among) => works[^(1 + _random.Next(Math.Min(among, works.Count)))];

    private sealed record Work(string Queue, long Job = 0, long Token = 0, string Name = "n0");
}
