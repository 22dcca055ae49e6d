using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Csmr.Load.Compare.Limit;

/// <summary>
/// The cheapest durable append. As in the journal of CSMR, the file is filled with zeros first, and each append begins at a sector.
/// At the end of the file it begins again.
/// </summary>
internal sealed class RingJournal : IDisposable
{
    public const int SectorBytes = 512;

    private const int PageBytes = 4 << 10;

    private readonly SafeFileHandle _file;
    private readonly int _fileBytes;
    private long _offset;

    public RingJournal(string path, int fileBytes)
    {
        _file = File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite);
        _fileBytes = fileBytes;

        // Larger writes can give the file larger pages in the kernel's cache, and each flush then costs more.
        var page = new byte[PageBytes];
        for (var offset = 0; offset < fileBytes; offset += PageBytes)
        {
            RandomAccess.Write(_file, page, offset);
        }

        Flush();
    }

    /// <summary>Writes bytes, and returns when they are on the disk.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_offset + bytes.Length > _fileBytes)
        {
            _offset = 0;
        }

        RandomAccess.Write(_file, bytes, _offset);
        Flush();
        _offset += (bytes.Length + SectorBytes - 1) / SectorBytes * SectorBytes;
    }

    public void Dispose() => _file.Dispose();

    private void Flush()
    {
        if (DataSync(_file) != 0)
        {
            throw new IOException($"fdatasync failed: errno {Marshal.GetLastPInvokeError()}");
        }
    }

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int DataSync(SafeFileHandle file);
}
