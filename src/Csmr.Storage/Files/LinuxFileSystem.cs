using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Csmr.Storage.Files;

/// <summary>Real files on Linux.</summary>
[SupportedOSPlatform("linux")]
internal sealed class LinuxFileSystem : RealFileSystem
{
    /// <inheritdoc/>
    public override IDisposable? TryLock(string path) => NativeCalls.TryLock(path);

    /// <inheritdoc/>
    public override void SyncDirectory(string path) => NativeCalls.SyncDirectory(path);

    /// <inheritdoc/>
    public override void SyncContent(SafeFileHandle file, string path) => NativeCalls.SyncContent(file, path);
}
