using System.Runtime.InteropServices;
using System.Text.Json;
using Csmr.Comparing;
using Csmr.Machines.Messages;

namespace Csmr.UserCode.Entities;

/// <summary>The arguments of a method, as a caller, a later call or a message has them. Another build may have written them.</summary>
internal abstract class CallArguments
{
    /// <summary>Whether somebody gets the result.</summary>
    public virtual bool IsAnswered => false;

    /// <summary>All of them, in an order that is the same at each replica.</summary>
    public abstract ReadOnlySpan<Value> Values { get; }

    public static CallArguments Of(Invocation invocation) => new OfCaller(invocation);

    public static CallArguments Of(LaterCall later) => new OfLaterCall(later);

    public static CallArguments Of(Message message, int level) => new OfMessage(message, level);

    /// <summary>Converts them. Returns null, or why they do not fit the method.</summary>
    /// <param name="method">The method.</param>
    /// <param name="arguments">Its arguments, without the context.</param>
    /// <param name="loss">What a caller's argument has lost on its way. The sender has checked the others.</param>
    public abstract string? TryBind(EntityMethod method, out object?[] arguments, out ValueLoss? loss);

    private sealed class OfCaller(Invocation invocation) : CallArguments
    {
        public override bool IsAnswered => true;

        public override ReadOnlySpan<Value> Values => invocation.Arguments;

        public override string? TryBind(EntityMethod method, out object?[] arguments, out ValueLoss? loss) =>
            method.TryBind(parameter => invocation[parameter.Name], out arguments, out loss);
    }

    private sealed class OfLaterCall(LaterCall later) : CallArguments
    {
        public override ReadOnlySpan<Value> Values => Array.ConvertAll(later.Arguments, static one => one.Value);

        public override string? TryBind(EntityMethod method, out object?[] arguments, out ValueLoss? loss)
        {
            loss = null;
            return method.TryBind(parameter => later.Find(parameter.Name), out arguments);
        }
    }

    private sealed class OfMessage(Message message, int level) : CallArguments
    {
        public override ReadOnlySpan<Value> Values => new[] { Value.OfJson(message.Body) };

        public override string? TryBind(EntityMethod method, out object?[] arguments, out ValueLoss? loss)
        {
            loss = null;
            using var body = JsonDocument.Parse(message.Body);
            (string Name, Value Value)[] given = [.. body.RootElement.EnumerateObject().Select(static one => (one.Name, Read(one.Value)))];
            var unknown = Array.Find(given, one => !one.Value.IsNull && !Array.Exists(method.Parameters, known => known.Name == one.Name));
            var kept = GivenArguments.KeepNulls(method, given, level);
            var flaw = method.TryBind(parameter => GivenArguments.Find(kept, parameter.Name), out arguments);
            return unknown.Name is null ? flaw : $"It has no parameter '{unknown.Name}'.";
        }

        private static Value Read(JsonElement json) =>
            json.ValueKind == JsonValueKind.Null ? Value.Null : Value.OfJson(JsonMarshal.GetRawUtf8Value(json).ToArray());
    }
}
