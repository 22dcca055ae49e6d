using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

/// <summary>
/// Writes and reads the answers of the status routes. A member that is null is left out, unless it has
/// <see cref="JsonIgnoreCondition.Never"/>. A reader skips unknown members and needs only those with <see cref="JsonRequiredAttribute"/>,
/// because the gateway may be of another release.
/// </summary>
public static class StatusJson
{
    public static JsonSerializerOptions Options { get; } = new()
    {
        TypeInfoResolver = StatusContext.Default,
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new ValueWriter() },
    };

    private static readonly JsonSerializerOptions Reading = new(Options) { RespectNullableAnnotations = true };

    public static byte[] Write<T>(T answer, JsonWriterOptions escaping = default)
    {
        var output = new ArrayBufferWriter<byte>(1024);
        using var json = new Utf8JsonWriter(output, escaping);
        JsonSerializer.Serialize(json, answer, Options);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Throws <see cref="JsonException"/> if the JSON is no such answer.</summary>
    public static T Read<T>(JsonElement json) => json.Deserialize<T>(Reading) ?? throw new JsonException("the answer is null");
}

/// <summary>The OpenAPI document describes this member as any JSON value.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class UntypedAttribute : Attribute;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, Converters = [typeof(ValueWriter)])]
[JsonSerializable(typeof(HealthAnswer))]
[JsonSerializable(typeof(ClusterAnswer))]
[JsonSerializable(typeof(GroupsAnswer))]
[JsonSerializable(typeof(MemberChangeAnswer))]
[JsonSerializable(typeof(UpgradeAnswer))]
[JsonSerializable(typeof(VerifyAnswer))]
[JsonSerializable(typeof(BalanceAnswer))]
[JsonSerializable(typeof(DrainAnswer))]
[JsonSerializable(typeof(ResetAnswer))]
[JsonSerializable(typeof(RemovedServicesAnswer))]
[JsonSerializable(typeof(DeletedKeyAnswer))]
[JsonSerializable(typeof(MessagesAnswer))]
[JsonSerializable(typeof(MessageCountAnswer))]
[JsonSerializable(typeof(WorkflowsAnswer))]
[JsonSerializable(typeof(WorkflowAnswer))]
[JsonSerializable(typeof(WorkflowChangeAnswer))]
[JsonSerializable(typeof(WorkflowPurgeAnswer))]
[JsonSerializable(typeof(WorkflowSettingsAnswer))]
[JsonSerializable(typeof(OperationsAnswer))]
[JsonSerializable(typeof(ReplicationSetAnswer))]
[JsonSerializable(typeof(CheckpointsAnswer))]
[JsonSerializable(typeof(BackupsAnswer))]
[JsonSerializable(typeof(ColumnsAnswer))]
[JsonSerializable(typeof(ImportAnswer))]
[JsonSerializable(typeof(JobsAnswer))]
[JsonSerializable(typeof(OverviewAnswer))]
[JsonSerializable(typeof(CompositionAnswer))]
[JsonSerializable(typeof(HistoryAnswer))]
[JsonSerializable(typeof(EventsAnswer))]
[JsonSerializable(typeof(MovesAnswer))]
[JsonSerializable(typeof(WaitersAnswer))]
[JsonSerializable(typeof(CallerAnswer))]
[JsonSerializable(typeof(ServersAnswer))]
[JsonSerializable(typeof(LengthsAnswer))]
[JsonSerializable(typeof(WorkersAnswer))]
internal sealed partial class StatusContext : JsonSerializerContext;
