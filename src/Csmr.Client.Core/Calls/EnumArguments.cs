using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Csmr.Client;

/// <summary>Arguments whose form depends on what their operation declares.</summary>
internal interface IEnumArguments
{
    /// <summary>Writes them. It asks the cluster once for its operations.</summary>
    Task<byte[]> WriteAsync(CallOptions options, ClusterOperations cluster, CancellationToken stop);
}

/// <summary>
/// Arguments with enums, in both forms. An enum is sent as its name where the operation declares a text or an enum. Everywhere else it
/// stays a number, for example in the value of a <c>kv</c>.
/// </summary>
/// <param name="Operation">The operation, or <c>service.operation</c>.</param>
/// <param name="Numbers">The arguments with numbers.</param>
/// <param name="Names">The arguments with names.</param>
internal sealed record EnumArguments(string Operation, JsonElement Numbers, JsonElement Names) : IEnumArguments
{
    /// <summary>Writes arguments, with numbers for enums.</summary>
    /// <param name="operation">The operation, or <c>service.operation</c>.</param>
    /// <param name="arguments">The arguments.</param>
    /// <param name="format">The client's format.</param>
    /// <param name="enums">Both forms; null if there is no enum.</param>
    public static byte[] Write(string operation, object? arguments, JsonSerializerOptions format, out EnumArguments? enums)
    {
        var before = EnumNumbers.Written;
        var json = JsonArguments.Write(arguments, format);
        enums = EnumNumbers.Written == before
            ? null
            : new(operation, JsonElement.Parse(json), JsonElement.Parse(JsonArguments.Write(arguments, EnumTexts.Of(format))));
        return json;
    }

    /// <summary>
    /// Writes the arguments of a call, which may be a transaction. If they have enums, <paramref name="enums"/> must write them again.
    /// </summary>
    public static byte[] Write(
        string operation, object? arguments, JsonSerializerOptions format, CallOptions options, out IEnumArguments? enums)
    {
        var json = Write(options.Service is { } service ? $"{service}.{operation}" : operation, arguments, format, out var found);
        enums = arguments as IEnumArguments ?? found;
        return json;
    }

    public async Task<byte[]> WriteAsync(CallOptions options, ClusterOperations cluster, CancellationToken stop)
    {
        var chosen = await ChooseAsync(options, cluster, stop).ConfigureAwait(false);
        return JsonArguments.Write(chosen.Count == 0
            ? Numbers
            : Numbers.EnumerateObject().ToDictionary(static one => one.Name, one => chosen.GetValueOrDefault(one.Name, one.Value)));
    }

    /// <summary>Returns the arguments that need names.</summary>
    public async Task<Dictionary<string, JsonElement>> ChooseAsync(CallOptions? options, ClusterOperations cluster, CancellationToken stop)
    {
        var declared = Find(cluster.Known) ?? Find(await cluster.LoadAsync(options, stop).ConfigureAwait(false));
        var chosen = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var argument in declared?.Arguments ?? [])
        {
            if (Numbers.TryGetProperty(argument.Name, out var numbers) && Names.TryGetProperty(argument.Name, out var names)
                && NeedsNames(numbers, names, argument))
            {
                chosen[argument.Name] = JsonSerializer.SerializeToElement(Choose(numbers, names, argument));
            }
        }

        return chosen;
    }

    private static bool TakesNames(DescribedValue declared) =>
        declared.Type == "string" || declared.Schema?.Contains("\"enum\":", StringComparison.Ordinal) == true;

    private static bool NeedsNames(JsonElement numbers, JsonElement names, DescribedValue declared) => TakesNames(declared)
        ? !JsonElement.DeepEquals(numbers, names)
        : ListParts(numbers, names, declared).Any(static part => part.Declared is { } known && NeedsNames(part.Numbers, part.Names, known));

    private static JsonNode? Choose(JsonElement numbers, JsonElement names, DescribedValue? declared)
    {
        if (declared is null || TakesNames(declared) || !NeedsNames(numbers, names, declared))
        {
            return JsonSerializer.SerializeToNode(declared is not null && TakesNames(declared) ? names : numbers);
        }

        var parts = ListParts(numbers, names, declared).Select(static part =>
            (part.Name, Node: Choose(part.Numbers, part.Names, part.Declared)));
        return numbers.ValueKind == JsonValueKind.Array
            ? new JsonArray([.. parts.Select(static part => part.Node)])
            : new JsonObject(parts.Select(static part => KeyValuePair.Create(part.Name, part.Node)));
    }

    private static IEnumerable<(string Name, JsonElement Numbers, JsonElement Names, DescribedValue? Declared)> ListParts(
        JsonElement numbers, JsonElement names, DescribedValue declared) => (numbers.ValueKind, names.ValueKind) switch
        {
            (JsonValueKind.Array, JsonValueKind.Array) when declared.Element is not null =>
                numbers.EnumerateArray().Zip(names.EnumerateArray(), (one, other) => ("", one, other, (DescribedValue?)declared.Element)),
            (JsonValueKind.Object, JsonValueKind.Object) when declared.Fields is { } fields =>
                numbers.EnumerateObject().Zip(names.EnumerateObject(), (one, other) =>
                    (one.Name, one.Value, other.Value, Array.Find(fields, field => field.Name == one.Name))),
            _ => [],
        };

    private DescribedOperation? Find(ILookup<string, DescribedOperation>? known)
    {
        var named = known?[Operation[(Operation.IndexOf('.', StringComparison.Ordinal) + 1)..]] ?? [];
        return named.FirstOrDefault(one => Operation == $"{one.Service}.{one.Name}") ?? named.FirstOrDefault();
    }
}

/// <summary>The body of a transaction whose steps have enums. For other callers than the clients, it is the JSON with numbers.</summary>
/// <param name="body">The body. Its member <c>in</c> has the arguments of all steps, as <c>ID-NAME</c>.</param>
/// <param name="steps">The arguments with enums, by the ids of their steps.</param>
[JsonConverter(typeof(Writer))]
internal sealed class TransactionWithEnums(Dictionary<string, object?> body, IReadOnlyList<(string Id, EnumArguments Arguments)> steps)
    : IEnumArguments
{
    private Dictionary<string, object?> Body => body;

    public async Task<byte[]> WriteAsync(CallOptions options, ClusterOperations cluster, CancellationToken stop)
    {
        var values = new Dictionary<string, object?>((Dictionary<string, object?>)body["in"]!, StringComparer.Ordinal);
        foreach (var (id, arguments) in steps)
        {
            foreach (var (name, value) in await arguments.ChooseAsync(options, cluster, stop).ConfigureAwait(false))
            {
                values[CsmrTransaction.NameValue(id, name)] = value;
            }
        }

        return JsonArguments.Write(new Dictionary<string, object?>(body, StringComparer.Ordinal) { ["in"] = values });
    }

    [System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1812", Justification = "Made by the serializer.")]
    private sealed class Writer : JsonConverter<TransactionWithEnums>
    {
        public override TransactionWithEnums Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("A transaction is only written.");

        public override void Write(Utf8JsonWriter writer, TransactionWithEnums value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Body, JsonArguments.Options);
    }
}
