using System.Buffers;
using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Services;

namespace Csmr.UserCode.Entities;

/// <summary>A call that an entity has asked for.</summary>
/// <param name="Id">Its number, unique for the key.</param>
/// <param name="AtMs">The group's time at which it is due.</param>
/// <param name="Method">The name of the method in C#.</param>
/// <param name="Arguments">The arguments as JSON, by name.</param>
/// <param name="Failures">How often the method has thrown.</param>
internal sealed record LaterCall(long Id, long AtMs, string Method, (string Name, Value Value)[] Arguments, int Failures = 0)
{
    public int Bytes =>
        24 + Method.Length + Arguments.Sum(static one => one.Name.Length + (one.Value.IsNull ? 0 : one.Value.AsJson().Length));

    public Value Find(string name) => GivenArguments.Find(Arguments, name);

    /// <summary>Makes the message that calls the same method.</summary>
    public Message ToMessage(string key)
    {
        var body = new JsonBuilder().BeginObject();
        foreach (var (name, value) in Arguments)
        {
            body.Member(name).Value(value);
        }

        return new Message(new Receiver(Receiver.Self, key), Method, body.EndObject().ToValue().AsJson());
    }

    /// <summary>Counts a failure. The pause is one second, and doubles with each one.</summary>
    public LaterCall Postpone(long nowMs, int doublingsMax) =>
        this with { AtMs = nowMs + (1000L << Math.Min(Failures, doublingsMax)), Failures = Failures + 1 };
}

/// <summary>The later calls of all entities of a machine. Those of a key are sorted by time, then by number.</summary>
internal sealed class LaterCalls
{
    private const int KeyBytes = 120;
    private const int CallBytes = 200;

    private OrderedMap<OrdinalKey, LaterCall[]> _byKey = new();
    private OrderedMap<(long AtMs, OrdinalKey Key), long> _firsts = new();

    public long FirstAtMs => _firsts.TryFirst(out var first, out _) ? first.AtMs : long.MaxValue;

    /// <summary>The calls that have failed, and wait for a retry.</summary>
    public long FailingCount { get; private set; }

    /// <summary>About their memory.</summary>
    public long Bytes { get; private set; }

    public static void Write(LaterCall[] calls, WireWriter writer)
    {
        writer.VarUInt((uint)calls.Length);
        foreach (var call in calls)
        {
            writer.VarUInt((ulong)call.Id);
            writer.VarUInt((ulong)call.AtMs);
            writer.String(call.Method);
            writer.VarUInt((uint)call.Failures);
            writer.VarUInt((uint)call.Arguments.Length);
            foreach (var (name, value) in call.Arguments)
            {
                writer.String(name);
                writer.Value(value);
            }
        }
    }

    public static LaterCall[] Read(ref WireReader reader)
    {
        var calls = new LaterCall[reader.Count(5)];
        for (var i = 0; i < calls.Length; i++)
        {
            var (id, atMs, method, failures) = (reader.Number(), reader.Number(), reader.String(), reader.Number());
            var arguments = new (string, Value Value)[reader.Count(2)];
            for (var k = 0; k < arguments.Length; k++)
            {
                arguments[k] = (reader.String(), reader.Value());
                SnapshotFormat.Require(
                    arguments[k].Value.Kind is ValueKind.Null or ValueKind.Json, "an argument of a later call is no JSON");
            }

            calls[i] = new LaterCall(id, atMs, method, arguments, int.CreateSaturating(failures));
        }

        return calls;
    }

    public static LaterCalls ReadAll(ref WireReader reader)
    {
        var all = new LaterCalls();
        for (var left = reader.Count(7); left > 0; left--)
        {
            all.Set(reader.String(), Read(ref reader));
        }

        return all;
    }

    public void WriteAll(IBufferWriter<byte> output)
    {
        var writer = new WireWriter();
        writer.VarUInt((uint)_byKey.Count);
        foreach (var (key, calls) in _byKey.All())
        {
            writer.String(key.Text);
            Write(calls, writer);
            SnapshotFormat.FlushPiece(writer, output);
        }

        writer.MoveTo(output);
    }

    /// <summary>Copies them in constant time.</summary>
    public LaterCalls Copy() => new() { _byKey = _byKey.Copy(), _firsts = _firsts.Copy(), FailingCount = FailingCount, Bytes = Bytes };

    /// <summary>Returns the calls of a key. Do not change the array.</summary>
    public LaterCall[] Find(string key) => _byKey.Count > 0 && _byKey.TryGet(key, out var calls) ? calls : [];

    /// <summary>Returns the calls of a key as JSON.</summary>
    public Value Describe(string key)
    {
        var json = new JsonBuilder().BeginList();
        foreach (var call in Find(key))
        {
            json.BeginObject().Member("method").Text(call.Method).Member("arguments").BeginObject();
            foreach (var (name, value) in call.Arguments)
            {
                json.Member(name).Value(value);
            }

            json.EndObject().Member("atMs").Number(call.AtMs).Member("failures").Number(call.Failures).EndObject();
        }

        return json.EndList().ToValue();
    }

    /// <summary>Lists the first call of each key that has one due, the earliest first.</summary>
    public IEnumerable<(string Key, long Id)> FindDue(long nowMs) =>
        _firsts.All().TakeWhile(first => first.Key.AtMs <= nowMs).Select(static first => (first.Key.Key.Text, first.Value));

    public void Set(string key, IEnumerable<LaterCall> calls)
    {
        if (_byKey.Count > 0 && _byKey.Remove(key, out var former))
        {
            _firsts.Remove((former[0].AtMs, key));
            FailingCount -= former.Count(static call => call.Failures > 0);
            Bytes -= Measure(key, former);
        }

        if (calls.OrderBy(static call => (call.AtMs, call.Id)).ToArray() is [var first, ..] sorted)
        {
            _byKey.Set(key, sorted);
            _firsts.Set((first.AtMs, key), first.Id);
            FailingCount += sorted.Count(static call => call.Failures > 0);
            Bytes += Measure(key, sorted);
        }
    }

    private static long Measure(string key, LaterCall[] calls) =>
        KeyBytes + TextBytes.Of(key) + calls.Sum(static call => CallBytes + call.Bytes);
}
