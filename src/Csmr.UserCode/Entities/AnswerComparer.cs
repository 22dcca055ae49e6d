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
    private readonly Dictionary<(GroupId Group, Slot Slot, long Revision, string Key, EntityMethod Method, int Arguments), int> _seen = [];
    private readonly HashSet<EntityMethod> _reported = [];

    internal void Note(
        EntityMethod method, Invocation call, in ApplyContext context, long revision, Value result, ReadOnlyMemory<byte> state)
    {
        var input = (context.Group, context.Slot, revision, call[0].AsString(), method, Hash(call.Arguments));
        var output = Hash([result, Value.OfJson(state.ToArray())]);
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
