using System.Text.Json;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.Replication.Paxos;

namespace Csmr.Simulation.Tests.Released;

/// <summary>Clients and workers of workflows that do anything, at a group that two builds execute. The seed decides everything.</summary>
internal sealed class WorkerReplay(TwinGroup group, Random random, HashSet<string> reached)
{
    private static readonly string[] Keys = ["a", "b", "c", "d", "e"];
    private static readonly string[] Events = ["started", "started", "event-raised", "event-raised", "suspended", "resumed", "resumed", "terminated"];
    private static readonly string[] Actions =
        ["task-scheduled", "task-scheduled", "timer-created", "child-started", "event-sent", "event-raised", "continued", "ended"];

    private readonly List<JsonElement> _held = [];
    private ulong _sessions;

    public void Run(int level)
    {
        group.TimeMs = 1_000_000;
        group.Configuration = group.Configuration.Raised(level, MachineDefinition.FirstVersion);
        group.Execute(Entry.Pack(group.TimeMs, group.Configuration));
        for (var step = 0; step < 600; step++)
        {
            group.TimeMs += random.Next(30) == 0 ? 10_000 : random.Next(100);
            Array.ForEach(group.PackDue(random.Next(2)), due => Execute(due));
            Step(Value.Of(Draw(Keys)));
        }

        group.Restart();
    }

    private static Value Json(object value) => Value.OfJson(JsonSerializer.SerializeToUtf8Bytes(value));

    private static byte[] Pack(string operation, Value[] arguments)
    {
        var writer = new WireWriter();
        Invocation.Pack(writer, operation, arguments);
        return writer.ToArray();
    }

    private static JsonElement[] ListItems(Value list) => [.. JsonElement.Parse(list.AsJson()).EnumerateArray()];

    private void Step(Value key)
    {
        switch (random.Next(20))
        {
            case < 4:
                var replaces = random.Next(4) == 0 ? Json((string[])["running", "terminated"]) : Value.Null;
                Hold(Call("accept", key, Json(new { type = Draw(Events), name = "n", data = DrawData(), recursive = Toss() }), replaces, Value.Of(Toss())));
                break;
            case < 8:
                var all = Json(Enumerable.Range(0, 3).Select(static kind => new { kind }));
                foreach (var hint in ListItems(Read("find-work", all, Value.Of(2)).Fields[0]))
                {
                    Hold(Call("take-work", Value.Of(hint.GetProperty("instance").GetString()), Value.Of(hint.GetProperty("number").GetInt64())));
                }

                break;
            case < 16 when _held.Count > 0:
                Work(random.Next(_held.Count));
                break;
            case < 18:
                DeliverMessages();
                break;
            case 18:
                Read("list-children", key, Value.Null);
                Read("count-workflows", Value.Null);
                Read("get-workflow", key, Value.Of(true), Value.Null, Value.Null);
                break;
            case 19 when Toss():
                Call("purge-workflow", key, Value.Null);
                break;
        }
    }

    private void Work(int at)
    {
        var work = _held[at];
        var (key, number, token) = (Value.Of(work.GetProperty("instance").GetString()), Get("number"), Get("token"));
        if (random.Next(5) > 0)
        {
            _held.RemoveAt(at);
        }

        var result = Json(new { type = Toss() ? "task-completed" : "task-failed", data = DrawData() });
        var actions = Json(Enumerable.Range(0, random.Next(4)).Select(_ => DrawAction()));
        Hold((random.Next(10), Get("kind").AsLong()) switch
        {
            (0, _) => Call("release-work", key, number, token),
            (1, _) => Call("renew-work", key, number, token),
            (_, 0) => Call("finish-turn", key, token, actions, Value.Null, Value.Null, Json((int[])[0, 1]), Value.Of(Toss())),
            (< 7, 2) => Call("record-operation", key, number, result, Value.Of(Toss())),
            _ => Call("finish-task", key, number, result, Value.Of(Toss())),
        });

        Value Get(string name) => Value.Of(work.GetProperty(name).GetInt64());
    }

    private object DrawAction() => new
    {
        type = Draw(Actions),
        id = random.Next(6),
        name = Toss() ? "n" : "csmr:n",
        data = DrawData(),
        instance = Draw(Keys),
        dueMs = group.TimeMs + random.Next(500),
        status = Toss() ? "completed" : "failed",
    };

    private void DeliverMessages()
    {
        foreach (var line in group.CaptureOutboxes().ListDue(group.TimeMs).ToList())
        {
            Value[] of = [Value.Of(line.Sender), Value.Of(line.Machine), Value.Of(line.Receiver)];
            var batch = Call(MessageOperations.Take.Name, [.. of, Value.Of(long.MaxValue), Value.Of(1 << 20)]).Fields[0];
            Call(MessageOperations.Settle.Name, [.. of, Call(MessageOperations.Receive.Name, of[2], batch).Fields[0]]);
        }
    }

    private void Hold(Outcome answer) => _held.AddRange(answer is { IsDone: true, Fields: [_, var work] } ? ListItems(work) : []);

    private Outcome Read(string operation, params Value[] arguments) => group.Read(Pack(operation, arguments))[0].Outcome!;

    private Outcome Call(string operation, params Value[] arguments)
    {
        var outcome = Execute(Pack(operation, arguments));
        reached.Add(outcome.IsDone ? $"{operation} {!outcome.IsNegative}" : outcome.Code);
        return outcome;
    }

    private Outcome Execute(byte[] invocation)
    {
        var id = new RequestId(new SessionId(5, ++_sessions), 1);
        var writer = new WireWriter();
        CommandBatch.Write([new Command(id, group.TimeMs + 1000, 0, IsCallerSession: false, invocation, IsComposite: false)], writer);
        return CommandBatch.ReadReplies(group.Execute(Entry.Pack(group.TimeMs, [writer.ToArray()])).Replies[0], 1)[0].Outcome!;
    }

    private bool Toss() => random.Next(2) == 0;

    private string Draw(string[] choices) => choices[random.Next(choices.Length)];

    private string DrawData() => new('"', random.Next(12) == 0 ? 700 : 1);
}
