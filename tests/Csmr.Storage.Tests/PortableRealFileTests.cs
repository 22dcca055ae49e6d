using Csmr.Storage.Files;

namespace Csmr.Storage.Tests;

/// <summary>The same damaged files, with the layer for Windows and macOS.</summary>
public sealed class PortableRealFileTests : RealFileTests
{
    private protected override IFileSystem Files { get; } = new PortableFileSystem();
}
