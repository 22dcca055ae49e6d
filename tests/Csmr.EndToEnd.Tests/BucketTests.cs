using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Amazon.S3.Model;
using Csmr.Chaos.Audit;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests;

/// <summary>The sample <c>shop</c> with its entities makes backups in a real S3 service, and a new cluster restores one.</summary>
[Trait("Long", "surroundings")]
public sealed class BucketTests
{
    private const string Folder = "all/shop/";
    private const string Operator = "csmr_key_of_the_operator_0123456789abcdef", Clerk = "csmr_key_of_the_clerk_0123456789abcdef";

    // Together they need two parts of an upload.
    private const int LongKeys = 10_000, KeyLength = 1_000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Shop_WithABucket_IsBackedUpAndRestoredOnce()
    {
        Assert.SkipWhen(BucketServer.WhyNot is not null, BucketServer.WhyNot ?? "");
        using var place = new TemporaryDirectory();
        await using var s3 = new BucketServer();
        await File.WriteAllTextAsync(place.Sub("access.yaml"), $$$"""
            apiVersion: csmr/v1
            kind: Access
            roles: {clerk: {call: [shop.*, accounts.*]}, operator: {administer: [checkpoints, metrics]}}
            principals:
              clerk: {roles: [clerk], keys: [{sha256: {{{Hash(Clerk)}}}}]}
              operator: {roles: [clerk, operator], keys: [{sha256: {{{Hash(Operator)}}}}]}
            """, Cancellation);
        await WriteKeysAsync(place, "wrong-secret");
        await using var first = Start(s3, place, "first", "--s3-credentials", place.Sub("keys"), "--backups-kept", "1");
        await s3.MakeBucketAsync();
        await first.WaitReadyAsync(Cancellation);
        await first.Http.CallAsync("deposit", new { key = "anna", amount = 7 });
        var refusal = await RunAsync(first, Operator, 1, "backups", "create");
        Assert.True(refusal.Contains("SignatureDoesNotMatch", StringComparison.Ordinal), refusal);
        Assert.Contains("checkpoints", await RunAsync(first, Clerk, 1, "backups", "list"), StringComparison.Ordinal);

        // New keys need no restart, and the schedule tries again.
        await WriteKeysAsync(place, BucketServer.Secret);
        await UntilAsync(first, "and was verified");
        var name = (await ListAsync(s3))[0];

        // The upload of a server that was killed, and a file of somebody else.
        await s3.Client.InitiateMultipartUploadAsync(
            BucketServer.Bucket, $"{Folder}20200101-000000-{name.Split('-')[2]}-1-000000.checkpoint", Cancellation);
        await s3.Client.PutObjectAsync(
            new PutObjectRequest { BucketName = BucketServer.Bucket, Key = $"{Folder}notes", ContentBody = "x" }, Cancellation);
        var many = new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = Cancellation };
        await Parallel.ForAsync(0, LongKeys, many, async (i, _) =>
            await first.Http.CallAsync("deposit", new { key = $"{i}".PadLeft(KeyLength, 'k'), amount = i + 1 }));
        var id = (await RunAsync(first, Operator, 0, "backups", "create")).Split(' ', ':')[1];
        Assert.Equal([$"{id}.checkpoint", $"{id}.verified", "notes"], await ListAsync(s3));
        Assert.Empty((await s3.Client.ListMultipartUploadsAsync(BucketServer.Bucket, Cancellation)).MultipartUploads ?? []);
        Assert.Matches($@"\n{id}  \S+  \d{{8}} bytes$", await RunAsync(first, Operator, 0, "backups", "list"));
        Assert.Matches(@"csmr_backup_last_success_seconds\{[^}]*\} \d{10}", await first.Http.GetStringAsync("/metrics", Cancellation));
        Assert.DoesNotContain("wrong-secret", first.Output, StringComparison.Ordinal);
        await first.KillAsync();

        // A wrong source leaves the cluster new.
        await using var lost = Start(s3, place, "second", "--restore-from", $"s3://{BucketServer.Bucket}/elsewhere");
        await UntilAsync(lost, "elsewhere has no backup");
        using var ready = await lost.Http.GetAsync("/health/ready", Cancellation);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        await lost.KillAsync();

        foreach (var balance in new[] { 8, 9 })
        {
            await using var second = Start(s3, place, "second", "--restore-from", "latest");
            await second.WaitReadyAsync(Cancellation);
            Assert.Equal(
                balance, (await second.Http.CallAsync("deposit", new { key = "anna", amount = 1 })).GetProperty("result").GetInt32());
            var last = await second.Http.CallAsync("get-balance", new { key = $"{LongKeys - 1}".PadLeft(KeyLength, 'k') });
            Assert.Equal(LongKeys, last.GetProperty("result").GetInt32());
            await second.KillAsync();
        }
    }

    private static string Hash(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    private static Task WriteKeysAsync(TemporaryDirectory place, string secret) => File.WriteAllTextAsync(
        place.Sub("keys"), $"[default]\naws_access_key_id = {BucketServer.KeyId}\naws_secret_access_key = {secret}\n", Cancellation);

    private static ServerProcess Start(BucketServer s3, TemporaryDirectory place, string data, params string[] flags)
    {
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["AWS_EC2_METADATA_DISABLED"] = "true",
            ["AWS_ACCESS_KEY_ID"] = BucketServer.KeyId,
            ["AWS_SECRET_ACCESS_KEY"] = BucketServer.Secret,
        };
        var server = ServerProcess.Start(
            url, new Place { Build = Repository.OutputOf("Shop"), Program = "Shop.dll", Environment = environment }, null,
        [
            "--data", place.Sub(data), "--urls", url.OriginalString, "--gateway-port", "0", "--access", place.Sub("access.yaml"),
            "--cluster", "shop",
            "--backup-to", $"s3://{BucketServer.Bucket}/all", "--s3-endpoint", s3.Endpoint, "--backup-schedule", "0 0 29 2 *", .. flags,
        ]);
        server.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Operator);
        return server;
    }

    private static async Task UntilAsync(ServerProcess server, string line) =>
        Assert.True(
            await Wait.UntilAsync(Limit, () => Task.FromResult(server.Output.Contains(line, StringComparison.Ordinal))), server.Output);

    private static async Task<string[]> ListAsync(BucketServer s3)
    {
        var files = await s3.Client.ListObjectsV2Async(
            new ListObjectsV2Request { BucketName = BucketServer.Bucket, Prefix = Folder }, Cancellation);
        return [.. files.S3Objects.Select(static file => file.Key[Folder.Length..])];
    }

    private static async Task<string> RunAsync(ServerProcess server, string key, int exitCode, params string[] arguments)
    {
        await using var run = OwnedProcess.Start(
            ServerProcess.Command("Csmr.Cli", "csmr.dll", [.. arguments, "--url", $"{server.Http.BaseAddress}"]),
            new Place { Environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["CSMR_TOKEN"] = key } });
        Assert.True(await run.WaitForExitAsync(Limit) == exitCode, run.Output);
        return run.Output;
    }
}
