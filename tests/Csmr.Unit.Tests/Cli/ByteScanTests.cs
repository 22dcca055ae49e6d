using System.Security.Cryptography;
using Csmr.Cli.Rows;

namespace Csmr.Unit.Tests.Cli;

/// <summary>The scan of an imported file finds the same wherever its buffer ends.</summary>
public sealed class ByteScanTests
{
    [Theory]
    [InlineData("", false, false)]
    [InlineData("f09f9880", true, false)]
    [InlineData("c3a441", true, false)]
    [InlineData("e441", false, true)]
    [InlineData("c3a4e441", true, true)]
    [InlineData("f09f98", false, true)]
    public void Scan_OfBytesAtTheEndOfABuffer_TellsUtf8FromOthers(string hex, bool hasWide, bool hasOther)
    {
        foreach (var before in Enumerable.Range((1 << 16) - 4, 6))
        {
            byte[] bytes = [.. new byte[before], .. Convert.FromHexString(hex)];
            using var stream = new MemoryStream(bytes);

            Assert.Equal(new ByteScan(Convert.ToHexStringLower(SHA256.HashData(bytes)), hasWide, hasOther), ByteScan.Of(stream));
        }
    }
}
