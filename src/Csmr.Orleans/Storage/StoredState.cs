using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace Csmr.Providers;

/// <summary>The stored value of a grain state. A cleared state has neither <see cref="State"/> nor <see cref="Bytes"/>.</summary>
internal sealed record StoredState
{
    // The cluster takes arguments that are nested 32 deep. A state stands inside its value, and that inside the arguments.
    private static readonly JsonDocumentOptions Embeddable = new() { MaxDepth = 30, AllowDuplicateProperties = false };

    /// <summary>The id of the write.</summary>
    public string? Write { get; init; }

    /// <summary>The id of the last entry or job that the write took along.</summary>
    public string? Sent { get; init; }

    /// <summary>The state, if its serializer writes JSON. People and composite operations can read it then.</summary>
    public JsonElement? State { get; init; }

    /// <summary>The state in any other format.</summary>
    public byte[]? Bytes { get; init; }

    [JsonIgnore]
    public bool HasState => State is not null || Bytes is not null;

    /// <summary>Whether the key is missing, or only reserved for a first write.</summary>
    [JsonIgnore]
    public bool IsBlank => Write is null && !HasState;

    public static StoredState Of(BinaryData serialized) =>
        TryEmbed(serialized.ToMemory().Span) is { } json ? new() { State = json } : new() { Bytes = serialized.ToArray() };

    public BinaryData GetSerialized() => new(Bytes ?? JsonMarshal.GetRawUtf8Value(State!.Value).ToArray());

    /// <summary>Returns the bytes of the state as JSON.</summary>
    public int GetSize() =>
        State is { } json ? JsonMarshal.GetRawUtf8Value(json).Length : Base64.GetMaxEncodedToUtf8Length(Bytes?.Length ?? 0);

    private static JsonElement? TryEmbed(ReadOnlySpan<byte> bytes)
    {
        if (bytes is not [(byte)'{' or (byte)'[', ..] || !Utf8.IsValid(bytes))
        {
            return null;
        }

        try
        {
            // An escape can stand for half a surrogate pair, which is no text.
            for (var reader = new Utf8JsonReader(bytes); reader.Read();)
            {
                _ = reader.ValueIsEscaped ? reader.GetString() : null;
            }

            return JsonElement.Parse(bytes, Embeddable);
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
