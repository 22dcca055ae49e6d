using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>
/// Compares what the replicas of one process make of the same call. It finds code that is not deterministic although the check at load
/// has passed it, such as a static list that grows. Thread-safe.
/// </summary>
/// <param name="report">Takes a sentence, once for each method.</param>
public sealed class AnswerComparer(Action<string> report)
{
    private const int CallsMax = 20_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<(GroupId Group, Slot Slot, long Revision, string Key, EntityMethod Method, int Input), int> _seen = [];
    private readonly HashSet<EntityMethod> _reported = [];

    internal void Note(ComparedCall call, ReadOnlySpan<Value> arguments, Value result, IEnumerable<EntityChange?> changes)
    {
        var (method, context, revision, key, stored) = call;
        var input = (context.Group, context.Slot, revision, key, method, Hash([.. arguments, Value.OfJson(stored?.Json.ToArray())]));
        var output = Hash([result, .. changes.SelectMany(ListValues)]);
        lock (_lock)
        {
            if (_seen.Count == CallsMax)
            {
                _seen.Clear();
            }

            if (_seen.TryAdd(input, output) || _seen[input] == output || !_reported.Add(method))
            {
                return;
            }
        }

        report($"{method.Method.ReflectedType!.Name}.{method.Method.Name} is not deterministic: two replicas of group {context.Group} got "
            + $"different results or states at slot {context.Slot}. Look for static fields, and for code in trusted assemblies.");
    }

    // The numbers of later calls depend on when a replica has computed the call.
    private static IEnumerable<Value> ListValues(EntityChange? change) => change is null ? [Value.Null] :
    [
        Value.OfJson(change.State?.Json.ToArray()),
        .. change.LaterCalls.SelectMany(static later => later.Arguments.Select(static one => one.Value)),
        .. change.Messages.Select(static message => Value.OfJson(message.Body)),
    ];

    private static int Hash(ReadOnlySpan<Value> values)
    {
        var hash = default(HashCode);
        foreach (var value in values)
        {
            hash.Add(value);
            hash.AddBytes(value.Kind == ValueKind.Json ? value.AsJson() : []);
        }

        return hash.ToHashCode();
    }
}

/// <summary>What is the same for one call at each replica, besides its arguments.</summary>
internal readonly record struct ComparedCall(EntityMethod Method, ApplyContext Entry, long Revision, string Key, EntityBytes? Stored);
