using System.Runtime.InteropServices;
using System.Text;

namespace Csmr.Services.KeyValue;

/// <summary>An entry of the store. The memory belongs to the store, so it is only valid until the store changes.</summary>
/// <param name="Utf8Key">The key as UTF-8.</param>
/// <param name="Version">The revision at which the value was put.</param>
/// <param name="Value">The value as canonical JSON text.</param>
internal readonly record struct KvEntry(ReadOnlyMemory<byte> Utf8Key, long Version, ReadOnlyMemory<byte> Value)
{
    /// <summary>Whether a scan has passed too many keys that have ended, and stops in front of this one, which has ended too.</summary>
    public bool EndsScan { get; init; }

    /// <summary>The key as a text.</summary>
    public string Key => Encoding.UTF8.GetString(Utf8Key.Span);

    /// <summary>Returns the value as an array that never changes. Small values are copied. A large value has an array of its own, which is returned.</summary>
    public byte[] ValueToKeep => MemoryMarshal.TryGetArray(Value, out var part) && part.Array!.Length == part.Count ? part.Array : Value.ToArray();
}
