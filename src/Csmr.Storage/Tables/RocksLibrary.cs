using System.Runtime.InteropServices;

namespace Csmr.Storage.Tables;

/// <summary>Tells why the native library cannot be loaded, and what to do.</summary>
internal static partial class RocksLibrary
{
    private const int ElfMachineAt = 18;
    private const byte ElfX64 = 62;
    private const byte ElfArm64 = 183;

    private static readonly Version GlibcMin = new(2, 34);

    /// <summary>Returns null, or why it cannot be loaded. It cannot be unloaded, so this loads it only if there is a doubt.</summary>
    public static string? Try()
    {
        try
        {
            if (!HasNewGlibc() || !ListPlaces().Any(IsForThisMachine))
            {
                Rocks.DestroyOptions(Rocks.CreateOptions());
            }

            return null;
        }
        catch (Exception cause) when (IsLoadFailure(cause))
        {
            return Explain(cause);
        }
    }

    public static bool IsLoadFailure(Exception cause) =>
        cause is DllNotFoundException or EntryPointNotFoundException or BadImageFormatException;

    public static string Explain(Exception cause)
    {
        // The first line is general advice. Each other one has the loader's reason for one path, and most paths have no such file.
        var lines = cause.Message.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var reasons = lines.Length == 1 ? lines : lines[1..];
        var reason = Array.Find(reasons, static line => !line.Contains("No such file", StringComparison.Ordinal)) ?? "its file is missing";
        return $"RocksDB, which keeps large states on disk, cannot be loaded: {reason.TrimEnd('.')}. It needs glibc {GlibcMin} "
            + $"or musl, and a program for this kind of machine: dotnet publish -r {RuntimeInformation.RuntimeIdentifier}";
    }

    private static bool HasNewGlibc()
    {
        try
        {
            return Version.TryParse(Marshal.PtrToStringUTF8(GetGlibcVersion()), out var version) && version >= GlibcMin;
        }
        catch (Exception cause) when (IsLoadFailure(cause))
        {
            return false;
        }
    }

    private static IEnumerable<string> ListPlaces() => $"{AppContext.GetData("NATIVE_DLL_SEARCH_DIRECTORIES")}"
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(static directory => Path.Combine(directory, "librocksdb.so"));

    private static bool IsForThisMachine(string path)
    {
        try
        {
            using var file = File.OpenHandle(path);
            Span<byte> head = stackalloc byte[ElfMachineAt + 1];
            RandomAccess.Read(file, head, fileOffset: 0);
            var machine = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? ElfArm64 : ElfX64;
            return head.StartsWith("\u007fELF"u8) && head[ElfMachineAt] == machine;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "gnu_get_libc_version")]
    private static partial nint GetGlibcVersion();
}
