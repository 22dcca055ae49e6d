using System.Buffers;
using Csmr.Machines.Maps;
using Csmr.Machines.Messages;
using Csmr.Machines.RowMachines;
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

    /// <summary>Compares the content, because each read of a row makes new arrays.</summary>
    public bool Equals(LaterCall? other) => other is not null
        && (Id, AtMs, Method, Failures) == (other.Id, other.AtMs, other.Method, other.Failures)
        && Arguments.SequenceEqual(other.Arguments);

    public override int GetHashCode() => HashCode.Combine(Id, AtMs);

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
/// <remarks>A row has all calls of one key, and the time of the first.</remarks>
internal sealed class LaterCalls(TimedRows rows)
{
    public TimedRows Rows => rows;

    /// <summary>The calls that have failed, and wait for a retry.</summary>
    public long FailingCount { get; private set; }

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

    /// <summary>Reads the output of <see cref="WriteAll"/>, in the place of no calls.</summary>
    public void ReadAll(ref WireReader reader, bool namesMaps)
    {
        if (namesMaps)
        {
            FailingCount = reader.Number();
            rows.ReadMaps(ref reader);
            return;
        }

        using var loader = rows.Load(ref reader);
        for (var left = reader.Count(7); left > 0; left--)
        {
            var key = TextKeys.Encode(reader.String());
            if (Sort(Read(ref reader)) is [var first, ..] calls)
            {
                loader.Append(key, GetTime(first), Pack(calls));
                FailingCount += CountFailing(calls);
            }
        }

        loader.Finish();
    }

    /// <summary>Writes the number of keys, and each one with its calls.</summary>
    /// <param name="namesMaps">Whether the output is a head that has no calls, but the maps with them.</param>
    public void WriteAll(IBufferWriter<byte> output, bool namesMaps)
    {
        var writer = new WireWriter();
        writer.VarUInt((ulong)(namesMaps ? FailingCount : rows.Count));
        if (namesMaps)
        {
            rows.WriteMaps(writer, output);
        }

        foreach (var row in namesMaps ? [] : rows.List([]))
        {
            writer.Bytes(TextKeys.ToUtf8(row.Key).Span);
            writer.Raw(row.Value.Span);
            SnapshotFormat.FlushPiece(writer, output);
        }

        writer.MoveTo(output);
    }

    /// <summary>Copies them in constant time.</summary>
    public LaterCalls Copy() => new(rows.Copy()) { FailingCount = FailingCount };

    /// <summary>Returns the calls of a key.</summary>
    public LaterCall[] Find(string key) => rows.Count == 0 ? [] : Find(TextKeys.Encode(key));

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
        rows.ListDue(nowMs).Select(due => (TextKeys.Decode(due.Key), Find(due.Key)[0].Id));

    public void Set(string key, LaterCall[] calls)
    {
        var former = Find(key);
        FailingCount += CountFailing(calls) - CountFailing(former);
        if (Sort(calls) is [var first, ..] sorted)
        {
            rows.Set(TextKeys.Encode(key), GetTime(first), Pack(sorted));
        }
        else if (former.Length > 0)
        {
            rows.Remove(TextKeys.Encode(key));
        }
    }

    private static LaterCall[] Sort(LaterCall[] calls) =>
        calls.Length <= 1 ? calls : [.. calls.OrderBy(static call => (call.AtMs, call.Id))];

    private static int CountFailing(LaterCall[] calls) => calls.Count(static call => call.Failures > 0);

    private static long GetTime(LaterCall first) => Math.Max(first.AtMs, 1);

    private static byte[] Pack(LaterCall[] calls)
    {
        var writer = WireWriter.Begin();
        Write(calls, writer);
        return writer.Finish();
    }

    private LaterCall[] Find(byte[] key)
    {
        if (!rows.TryGet(key, out var row))
        {
            return [];
        }

        // The arguments outlive the memory of the row.
        var reader = new WireReader(row.Value.ToArray());
        return Read(ref reader);
    }
}
