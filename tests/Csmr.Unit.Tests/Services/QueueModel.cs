using System.Globalization;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>
/// Every job there ever was, in one list, each with its attempts and how it ended; everything else is searched for.
/// </summary>
internal sealed class QueueModel((string Name, Value Value)[] settings, bool keepsLeases = false, bool keepsDead = false)
{
    private readonly List<Entry> _ever = [];
    private readonly Dictionary<(string Queue, string Name), long> _own = [];
    private long _last;
    private long _deaths;

    public string Apply(Invocation call, long nowMs)
    {
        Expire(nowMs);
        var mine = _ever.Where(entry => entry.Queue == call["queue"].AsString() && !entry.IsGone)
            .OrderBy(static entry => entry.Number).ToList();
        var alive = mine.Where(static entry => entry.Died == 0).ToList();
        var dead = mine.Where(static entry => entry.Died > 0).OrderBy(static entry => entry.Died).ToList();
        return call.Operation.Name switch
        {
            "enqueue" => Enqueue(call, nowMs, mine, alive.Count),
            "take" => Take(alive.Find(static entry => entry is { Token: 0, UntilMs: 0 }), call, nowMs),
            "configure-queue" => Configure(call, dead.Count),
            "stats" => $"{alive.Count(static entry => entry.State == "ready")} {alive.Count(static entry => entry.State == "taken")} "
                + $"{alive.Count(static entry => entry.State == "delayed")} {dead.Count}",
            "peek" => Show(alive, call, static entry =>
                $$"""{"job":{{entry.Number}},"body":{{entry.Body}},"state":"{{entry.State}}","attempts":{{entry.Attempts}}}"""),
            "dead" => Show(dead, call, static entry =>
                $$"""{"job":{{entry.Number}},"body":{{entry.Body}},"attempts":{{entry.Attempts}}}"""),
            "redrive" => Redrive(dead.Find(entry => Value.Of(entry.Number) == call["job"]), alive.Count),
            "discard" => Gone(dead.Find(entry => Value.Of(entry.Number) == call["job"])),
            var ending => Ending(ending, call, nowMs, alive.Find(entry =>
                Value.Of(entry.Number) == call["job"] && entry.Token > 0 && Value.Of(entry.Token) == call["token"])),
        };
    }

    /// <summary>Makes calls meet: two queues, and mostly a job that is there with its token.</summary>
    public Invocation Meet(Invocation call, InvocationGenerator generator)
    {
        var arguments = call.Arguments.ToArray();
        arguments[0] = Value.Of(generator.Below(2) == 0 ? "a" : "b");
        var there = _ever.Where(entry => !entry.IsGone && Value.Of(entry.Queue) == arguments[0]).ToArray();
        if (call.Operation.IndexOf("job") == 1 && there.Length > 0 && generator.Below(4) > 0)
        {
            var job = there[generator.Below(there.Length)];
            arguments[1] = Value.Of(job.Number);
            if (call.Operation.IndexOf("token") == 2 && generator.Below(4) > 0)
            {
                arguments[2] = Value.Of(Math.Max(job.Token, 1));
            }
        }

        return new Invocation(call.Operation, arguments);
    }

    private void Expire(long nowMs)
    {
        foreach (var entry in _ever.Where(entry => !entry.IsGone && entry.Died == 0 && entry.UntilMs > 0 && entry.UntilMs <= nowMs)
            .OrderBy(static entry => (entry.UntilMs, entry.Number)))
        {
            if (entry.Token > 0)
            {
                GiveBack(entry, 0);
            }

            entry.UntilMs = 0;
        }
    }

    private bool GiveBack(Entry entry, long untilMs)
    {
        entry.Token = 0;
        entry.UntilMs = untilMs;
        if (entry.Attempts < Get(entry.Queue, "attemptsMax"))
        {
            return false;
        }

        entry.UntilMs = 0;
        entry.Died = ++_deaths;
        var dead = _ever.Where(other => other.Queue == entry.Queue && !other.IsGone && other.Died > 0)
            .OrderBy(static other => other.Died).ToList();
        if (!keepsDead && dead.Count > Get(entry.Queue, "deadMax"))
        {
            dead[0].IsGone = true;
        }

        return true;
    }

    private string Enqueue(Invocation call, long nowMs, List<Entry> mine, int alive)
    {
        if (call["body"].AsJson().Length > Get(call["queue"].AsString(), "bodyBytesMax"))
        {
            return "queue.body-too-large";
        }

        var jobsMax = Get(call["queue"].AsString(), "jobsMax");
        if (alive >= jobsMax || mine.Count >= jobsMax + Get(call["queue"].AsString(), "deadMax"))
        {
            return "queue.full";
        }

        var id = call["id"].IsNull ? null : call["id"].AsString();
        if (id is not null && mine.Find(entry => entry.Id == id) is { } present)
        {
            return $"{present.Number} {Value.Of(false)}";
        }

        var delay = call["delaySeconds"].IsNull ? 0 : nowMs + (call["delaySeconds"].AsLong() * 1000);
        var queue = call["queue"].AsString();
        _ever.Add(new Entry { Queue = queue, Number = ++_last, Body = call["body"].ToString(), Id = id, UntilMs = delay });
        return $"{_last} {Value.Of(true)}";
    }

    private string Take(Entry? entry, Invocation call, long nowMs)
    {
        if (entry is null)
        {
            return string.Join(' ', Enumerable.Repeat(Value.Null, 5));
        }

        entry.Attempts++;
        entry.Token = ++_last;
        Lease(entry, call, nowMs, keepsLength: false);
        return string.Create(CultureInfo.InvariantCulture, $"{entry.Number} {entry.Body} {entry.Token} {entry.Attempts} {entry.UntilMs}");
    }

    private string Ending(string operation, Invocation call, long nowMs, Entry? held)
    {
        switch (operation)
        {
            case "complete":
                return Gone(held);
            case "extend" when held is null:
                return $"{Value.Of(false)} {Value.Null}";
            case "extend":
                Lease(held, call, nowMs, keepsLeases);
                return $"{Value.Of(true)} {held.UntilMs}";
            default:
                var isDead = held is not null
                    && GiveBack(held, call["delaySeconds"].IsNull ? 0 : nowMs + (call["delaySeconds"].AsLong() * 1000));
                return $"{Value.Of(held is not null)} {Value.Of(isDead)}";
        }
    }

    private static string Gone(Entry? entry)
    {
        if (entry is not null)
        {
            entry.IsGone = true;
        }

        return Value.Of(entry is not null).ToString();
    }

    private string Redrive(Entry? entry, int alive)
    {
        var isDone = entry is not null && alive < Get(entry.Queue, "jobsMax");
        if (isDone)
        {
            entry!.Died = 0;
            entry.Attempts = 0;
        }

        return Value.Of(isDone).ToString();
    }

    private static string Show(List<Entry> entries, Invocation call, Func<Entry, string> write) =>
        $"[{string.Join(',', entries.Take(call["limit"].IsNull ? 100 : (int)call["limit"].AsLong()).Select(write))}]";

    private void Lease(Entry entry, Invocation call, long nowMs, bool keepsLength)
    {
        var usual = keepsLength ? entry.LeaseSeconds : Get(entry.Queue, "leaseSecondsDefault");
        entry.LeaseSeconds = call["leaseSeconds"].IsNull ? usual : call["leaseSeconds"].AsLong();
        entry.UntilMs = nowMs + (entry.LeaseSeconds * 1000);
    }

    private string Configure(Invocation call, int dead)
    {
        if (!keepsDead && !call["deadMax"].IsNull && dead > OrDefault(call["deadMax"].AsLong(), "deadMax"))
        {
            return "queue.too-many-dead";
        }

        foreach (var (name, _) in settings.Where(setting => !call[setting.Name].IsNull))
        {
            _own[(call["queue"].AsString(), name)] = call[name].AsLong();
        }

        return "";
    }

    private long Get(string queue, string name) => OrDefault(_own.GetValueOrDefault((queue, name)), name);

    private long OrDefault(long own, string name) => own > 0 ? own : settings.Single(setting => setting.Name == name).Value.AsLong();

    private sealed class Entry
    {
        public required string Queue { get; init; }

        public required long Number { get; init; }

        public required string Body { get; init; }

        public string? Id { get; init; }

        public long Attempts { get; set; }

        public long Token { get; set; }

        public long UntilMs { get; set; }

        public long LeaseSeconds { get; set; }

        public long Died { get; set; }

        public bool IsGone { get; set; }

        public string State => Token > 0 ? "taken" : UntilMs > 0 ? "delayed" : "ready";
    }
}
