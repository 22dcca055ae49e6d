using System.Text;

namespace Csmr.TestKit;

/// <summary>Searches each byte below a directory, also while a server writes there.</summary>
public static class FileSearch
{
    /// <summary>Returns the files that have a text, as UTF-8 or UTF-16.</summary>
    public static string[] Find(string directory, string text) =>
        [.. Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Where(file => Has(Read(file), text))];

    private static bool Has(ReadOnlySpan<byte> bytes, string text) =>
        bytes.IndexOf(Encoding.UTF8.GetBytes(text)) >= 0 || bytes.IndexOf(Encoding.Unicode.GetBytes(text)) >= 0;

    // A server locks a small file while it writes it.
    private static byte[] Read(string file)
    {
        byte[]? bytes = null;
        return SpinWait.SpinUntil(() => (bytes = TryRead(file)) is not null, TimeSpan.FromSeconds(30))
            ? bytes!
            : throw new IOException($"{file} stays locked");
    }

    // The lock file of a server is empty, and cannot be opened.
    private static byte[]? TryRead(string file)
    {
        try
        {
            return new FileInfo(file).Length == 0 ? [] : File.ReadAllBytes(file);
        }
        catch (Exception cause) when (cause is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
        catch (IOException)
        {
            return null;
        }
    }
}
