using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Machines.Rows;

namespace Csmr.Calls;

/// <summary>Makes one atomic call of some rows. Each is a step with its key, so it follows that key as each call does.</summary>
/// <param name="plan">The plan.</param>
/// <param name="shards">The shards of a service with an <see cref="IRowStore"/>, in the order of its partitions.</param>
/// <param name="replaces">Whether a row replaces a key that exists.</param>
internal sealed class RowImport(Plan plan, ShardPlan[] shards, bool replaces)
{
    private const string Name = "$import";

    private static readonly ParameterDefinition Key = ParameterDefinition.Key("key", "");

    private readonly List<StepPlan> _steps = [];
    private readonly Router[] _routers = Array.ConvertAll(shards, Router (shard) => new SingleRouter(shard.Id));

    // The ways on which callers reach the service by a key.
    private readonly Router[] _exposed =
    [
        .. plan.Operations.SelectMany(static operation => operation.Steps).Select(static step => step.Router)
            .Where(router => router.Keys is [] or [0] && router.Groups.Contains(shards[0].Id))
            .DistinctBy(static router => string.Join(' ', router.Groups)),
    ];

    /// <summary>The <see cref="Row.Class"/> of the rows that come next.</summary>
    public string? Class { get; set; }

    /// <summary>Returns null, or why the row cannot be stored.</summary>
    public string? TryAdd(string? key, JsonElement value, int? migration, long? ttlSeconds, JsonElement? notes)
    {
        if (string.IsNullOrEmpty(key) || Encoding.UTF8.GetByteCount(key) > Key.BytesMax)
        {
            return $"The key must be a text of 1 to {Key.BytesMax} bytes.";
        }

        if (migration < 0 || Canonicalise(value) is not { } json)
        {
            return "The value is missing, is nested too deeply, or has a member twice or a broken text. Or 'migration' is negative.";
        }

        var part = shards[0].Function?.FindPartition(key) ?? 0;
        if (_exposed.Length > 0 && !Array.Exists(_exposed, router => router.Route([Value.Of(key)]) == shards[part].Id))
        {
            return "The manifest leads this key to another service. Import it there.";
        }

        var noted = notes is { ValueKind: JsonValueKind.Object } given ? JsonMarshal.GetRawUtf8Value(given).ToArray() : [];
        var row = new Row(key, json) { Migration = migration, TtlSeconds = ttlSeconds, Notes = noted, Class = Class };
        var flaw = ((IRowStore)shards[0].Machine).TryMakeUpdate(row, replaces, shards[0].Settings, out var update);
        if (update is not null)
        {
            _steps.Add(ToStep(update, _routers[part]));
        }

        return flaw;
    }

    /// <summary>Makes the call. Its answer has a field for each added row: whether it was stored.</summary>
    public OperationPlan ToPlan() => new()
    {
        Name = Name,
        Service = Name,
        Summary = "",
        Access = OperationAccess.Update,
        Parameters = [],
        Fields = [.. _steps.Select(static (_, at) => new FieldDefinition(at.ToString(CultureInfo.InvariantCulture), ValueType.Bool, ""))],
        Consistency = Consistency.Atomic,
        Steps = _steps,
        Return = [.. _steps.Select(static (_, at) => new FieldExpression(at, 0, ValueType.Bool))],
    };

    private static byte[]? Canonicalise(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Undefined)
        {
            return null;
        }

        var raw = JsonMarshal.GetRawUtf8Value(value);
        var reader = new Utf8JsonReader(raw);
        reader.Read();
        return new JsonCanonicaliser(new byte[raw.Length]).Read(ref reader, out var json) is JsonError.None ? json : null;
    }

    private static StepPlan ToStep(Invocation update, Router router) => new()
    {
        Id = "",
        Service = "",
        Operation = update.Operation,
        Arguments = [.. update.Operation.Parameters.Select((parameter, at) => new ConstantExpression(update[at], parameter.Type))],
        Router = router,
        Refusals = [],
    };
}
