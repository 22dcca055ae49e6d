using System.Text;
using System.Text.Unicode;
using Csmr.Client;

namespace Csmr.Providers;

/// <summary>Writes the id of a grain into keys and values: <c>order/4711</c>.</summary>
internal static class GrainName
{
    // An id can have any bytes. Escaped texts never begin like this.
    private const string BytesMark = "%x";

    public static string Write(GrainId id) => $"{Write(id.Type.AsSpan())}/{Write(id.Key.AsSpan())}";

    public static GrainId Read(string name)
    {
        var parts = name.Split('/');
        return new GrainId(new GrainType(ReadPart(parts[0])), new IdSpan(ReadPart(parts[1])));
    }

    private static string Write(ReadOnlySpan<byte> part) =>
        Utf8.IsValid(part) ? KeyText.Escape(Encoding.UTF8.GetString(part)) : BytesMark + Convert.ToHexStringLower(part);

    private static byte[] ReadPart(string part) => part.StartsWith(BytesMark, StringComparison.Ordinal)
        ? Convert.FromHexString(part.AsSpan(BytesMark.Length))
        : Encoding.UTF8.GetBytes(Uri.UnescapeDataString(part));
}
