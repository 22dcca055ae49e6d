using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Grains.Administration.Backups;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Administration.Erasing;
using Csmr.Grains.Administration.Removing;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Administration;

/// <summary>
/// An answer of administration on its way between silos. The answers hold records of projects without Orleans, so they travel as JSON. A
/// release may add members to them, but renames none. A new type of answer needs an alias, and a converter in this file.
/// </summary>
[GenerateSerializer, Immutable, Alias("csmr.SiloJson")]
internal readonly record struct SiloJson([property: Id(0)] byte[] Bytes)
{
    private static readonly JsonSerializerOptions Options = new() { Converters = { new SlotConverter() } };

    public static SiloJson Of<T>(T value) => new(JsonSerializer.SerializeToUtf8Bytes(value, Options));

    public T Read<T>() => JsonSerializer.Deserialize<T>(Bytes, Options)!;

    private sealed class SlotConverter : JsonConverter<Slot>
    {
        public override Slot Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, Slot value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.Number);
    }
}

/// <summary>Has Orleans send a type as <see cref="SiloJson"/>.</summary>
internal abstract class SiloJsonConverter<T> : IConverter<T, SiloJson>
{
    public T ConvertFromSurrogate(in SiloJson surrogate) => surrogate.Read<T>();

    public SiloJson ConvertToSurrogate(in T value) => SiloJson.Of(value);
}

[RegisterConverter]
internal sealed class CheckpointListConverter : SiloJsonConverter<CheckpointList>;

[RegisterConverter]
internal sealed class JobStatusConverter : SiloJsonConverter<JobStatus>;

[RegisterConverter]
internal sealed class BackupDutyConverter : SiloJsonConverter<BackupDuty>;

[RegisterConverter]
internal sealed class BackupListConverter : SiloJsonConverter<BackupList>;

[RegisterConverter]
internal sealed class ErasureStateConverter : SiloJsonConverter<ErasureState>;

[RegisterConverter]
internal sealed class ServerGroupsConverter : SiloJsonConverter<ServerGroups>;

[RegisterConverter]
internal sealed class SiloReportConverter : SiloJsonConverter<SiloReport>;

[RegisterConverter]
internal sealed class WaitingClientConverter : SiloJsonConverter<WaitingClient>;

[RegisterConverter]
internal sealed class QueueLengthConverter : SiloJsonConverter<QueueLength>;

[RegisterConverter]
internal sealed class SeenWorkerConverter : SiloJsonConverter<SeenWorker>;
