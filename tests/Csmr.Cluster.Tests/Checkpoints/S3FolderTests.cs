using System.Reflection;
using System.Security.Cryptography;

namespace Csmr.Cluster.Tests.Checkpoints;

/// <summary>Buckets that are stricter or less reliable than that of the end-to-end tests.</summary>
public sealed class S3FolderTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData((8 << 20) + 100)]
    public async Task Bucket_WithObjectLock_TakesAWholeFileAndParts(int bytes)
    {
        await using var bucket = new FakeBucket();
        ReadOnlyMemory<byte> content = RandomNumberGenerator.GetBytes(bytes);

        await (await bucket.OpenAsync()).WriteAsync("file", new[] { content }.ToAsyncEnumerable(), Cancellation);

        Assert.True(content.Span.SequenceEqual(bucket.Content));
    }

    [Fact]
    public async Task Download_ThatBreaksOff_IsRetriedAFewTimes()
    {
        await using var bucket = new FakeBucket { Content = RandomNumberGenerator.GetBytes(1000), BrokenDownloads = 2 };
        var (folder, buffer) = (await bucket.OpenAsync(), new byte[1000]);

        await folder.ReadAsync("file", 0, buffer, Cancellation);
        Assert.Equal(bucket.Content, buffer);

        bucket.BrokenDownloads = 10;
        var failure = await Assert.ThrowsAsync<IOException>(() => folder.ReadAsync("file", 0, buffer, Cancellation));
        Assert.StartsWith("cannot read s3://backups", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(400)]
    [InlineData(403)]
    [InlineData(405)]
    [InlineData(501)]
    public async Task Service_ThatListsNoUploads_StillListsItsFiles(int status)
    {
        await using var bucket = new FakeBucket { StatusOfUploadList = status };

        Assert.Equal("file", Assert.Single(await (await bucket.OpenAsync()).ListAsync(Cancellation)).Name);
    }

    /// <summary>The SDK loads this class by its name, so no build fails without it.</summary>
    [Fact]
    public void Server_HasTheClient_ThatAWebIdentityNeeds() => Assert.Contains(
        Assembly.Load("AWSSDK.SecurityToken").GetType("Amazon.SecurityToken.AmazonSecurityTokenServiceClient")!.GetInterfaces(),
        static offered => offered.Name == "ICoreAmazonSTS");
}
