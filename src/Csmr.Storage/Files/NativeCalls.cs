using System.ComponentModel;
using System.Reflection;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Csmr.Storage.Files;

/// <summary>
/// System calls that replace methods of the runtime. <c>RandomAccess.FlushToDisk</c> of .NET 10.0.12
/// on Linux reports success when fsync fails, and <c>FileShare.None</c> can be switched off by an environment variable.
/// </summary>
/// <remarks>
/// The functions are looked up in the running program and not in "libc", so that they are found where the dynamic linker
/// finds them for other libraries. This includes a preloaded library that injects faults.
/// </remarks>
internal static partial class NativeCalls
{
    private const string ThisProgram = "csmr-this-program";
    private const int CloseOnExec = 0x80000;
    private const int ReadWriteCreate = 0x42;
    private const int OwnerReadWrite = 0x180;
    private const int LockExclusiveNonBlocking = 2 | 4;
    private const int Unlock = 8;
    private const int WouldBlock = 11;
    private const int Interrupted = 4;

    static NativeCalls() => NativeLibrary.SetDllImportResolver(typeof(NativeCalls).Assembly, Resolve);

    /// <summary>Makes the content of a file durable, with the metadata needed to read it again.</summary>
    /// <param name="file">The file.</param>
    /// <param name="path">Its path, for the message.</param>
    public static void SyncContent(SafeFileHandle file, string path) => Check(FDataSync(file), "fdatasync", path);

    /// <summary>Makes the names in a directory durable.</summary>
    /// <param name="path">The directory.</param>
    public static void SyncDirectory(string path)
    {
        using var directory = Open(path, CloseOnExec);
        Check(FSync(directory), "fsync", path);
    }

    /// <summary>Takes the exclusive lock of a file. (The runtime's own way to open it would take a shared one before.)</summary>
    /// <param name="path">The file; created when missing.</param>
    /// <returns>The lock; null when another holds it.</returns>
    public static IDisposable? TryLock(string path)
    {
        var file = Open(path, ReadWriteCreate | CloseOnExec);
        try
        {
            var result = FLock(file, LockExclusiveNonBlocking);
            if (result != 0 && Marshal.GetLastPInvokeError() == WouldBlock)
            {
                file.Dispose();
                return null;
            }

            Check(result, "flock", path);
            return new HeldLock(file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Creates a counter with value 0. A thread can wait until it is higher (eventfd).</summary>
    /// <returns>It.</returns>
    public static SafeFileHandle MakeCounter()
    {
        var counter = EventFd(0, CloseOnExec);
        Check(counter.IsInvalid ? -1 : 0, "eventfd", "a counter");
        return counter;
    }

    /// <summary>Adds one to a counter, which wakes a waiting thread.</summary>
    /// <param name="counter">The counter.</param>
    public static void Increment(SafeFileHandle counter)
    {
        var one = 1UL;
        Check(Write(counter, one, sizeof(ulong)) == sizeof(ulong) ? 0 : -1, "write", "a counter");
    }

    /// <summary>Waits until a counter is above 0, and sets it to 0.</summary>
    /// <param name="counter">The counter.</param>
    public static void AwaitCounter(SafeFileHandle counter)
    {
        while (Read(counter, out _, sizeof(ulong)) != sizeof(ulong))
        {
            Check(Marshal.GetLastPInvokeError() == Interrupted ? 0 : -1, "read", "a counter");
        }
    }

    private static SafeFileHandle Open(string path, int flags)
    {
        var handle = OpenFile(path, flags, OwnerReadWrite);
        Check(handle.IsInvalid ? -1 : 0, "open", path);
        return handle;
    }

    private static void Check(int result, string call, string path)
    {
        if (result != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            throw new IOException($"{call} of {path} failed: {new Win32Exception(error).Message} (errno {error})", error);
        }
    }

    private static IntPtr Resolve(string library, Assembly assembly, DllImportSearchPath? searchPath) =>
        string.Equals(library, ThisProgram, StringComparison.Ordinal) ? NativeLibrary.GetMainProgramHandle() : IntPtr.Zero;

    [LibraryImport(ThisProgram, EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FDataSync(SafeFileHandle file);

    [LibraryImport(ThisProgram, EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FSync(SafeFileHandle file);

    [LibraryImport(ThisProgram, EntryPoint = "flock", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int FLock(SafeFileHandle file, int operation);

    [LibraryImport(ThisProgram, EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial SafeFileHandle OpenFile(string path, int flags, int mode);

    [LibraryImport(ThisProgram, EntryPoint = "eventfd", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial SafeFileHandle EventFd(uint initial, int flags);

    [LibraryImport(ThisProgram, EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Write(SafeFileHandle file, in ulong value, nuint bytes);

    [LibraryImport(ThisProgram, EntryPoint = "read", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Read(SafeFileHandle file, out ulong value, nuint bytes);

    // Closing is not enough: a child process that is just starting has a copy of the open file, which would keep the lock.
    private sealed class HeldLock(SafeFileHandle file) : IDisposable
    {
        public void Dispose()
        {
            if (!file.IsClosed)
            {
                _ = FLock(file, Unlock);
                file.Dispose();
            }
        }
    }
}
