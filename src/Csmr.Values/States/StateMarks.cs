using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Csmr.States;

/// <summary>
/// The members that stand in front of an entity's own ones: the last migration that it has passed, and the computed members of its indexes.
/// An example is <c>{"$migration":2,"$computed.total":40,"lines":[…]}</c>. So they travel wherever its JSON does.
/// </summary>
internal static class StateMarks
{
    public const string Migration = "$migration";
    public const string ComputedPrefix = "$computed.";

    private static ReadOnlySpan<byte> MigrationStart => "{\"$migration\":"u8;

    private static ReadOnlySpan<byte> ComputedStart => "{\"$computed."u8;

    public static bool IsMark(string name) => name == Migration || name.StartsWith(ComputedPrefix, StringComparison.Ordinal);

    /// <summary>Returns the last migration that a state has passed; 0 for none.</summary>
    public static int ReadMigration(ReadOnlySpan<byte> json) =>
        json.StartsWith(MigrationStart) && Utf8Parser.TryParse(json[MigrationStart.Length..], out int number, out _) ? number : 0;

    /// <summary>Returns the entity's own members.</summary>
    public static ReadOnlySpan<byte> Remove(ReadOnlySpan<byte> json)
    {
        if (!json.StartsWith(MigrationStart) && !json.StartsWith(ComputedStart))
        {
            return json;
        }

        var reader = new Utf8JsonReader(json);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName && IsMark(reader.GetString()!))
        {
            reader.Skip();
        }

        return (byte[])[(byte)'{', .. json[(int)reader.TokenStartIndex..]];
    }

    /// <summary>Puts marks in front of the members of an object. There must be at least one.</summary>
    public static byte[] Add(ReadOnlySpan<byte> json, int migration, params IEnumerable<(byte[] Name, byte[] Json)> computed)
    {
        var marked = new List<byte>(json.Length + 32) { (byte)'{' };
        if (migration > 0)
        {
            marked.AddRange(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"\"{Migration}\":{migration},")));
        }

        foreach (var (name, value) in computed)
        {
            marked.AddRange((byte[])[(byte)'"', .. name, (byte)'"', (byte)':', .. value, (byte)',']);
        }

        if (json is [_, (byte)'}'])
        {
            marked.RemoveAt(marked.Count - 1);
        }

        marked.AddRange(json[1..]);
        return [.. marked];
    }
}
