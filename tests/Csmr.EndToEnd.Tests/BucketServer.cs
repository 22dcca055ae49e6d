using Amazon.Runtime;
using Amazon.S3;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests;

/// <summary>SeaweedFS on loopback, with one bucket and one pair of keys.</summary>
internal sealed class BucketServer : IAsyncDisposable
{
    public const string Bucket = "backups", KeyId = "csmr-test", Secret = "secret-of-the-test";

    private static readonly string Program = Repository.At("artifacts", "tools", "seaweedfs", "bin", "weed");
    private static readonly string[] Parts = ["master", "volume", "filer", "s3"];

    private readonly TemporaryDirectory _directory = new();
    private readonly OwnedProcess _process;

    public BucketServer()
    {
        File.WriteAllText(_directory.Sub("s3.json"), $$"""
            {"identities": [{"name": "test", "credentials": [{"accessKey": "{{KeyId}}", "secretKey": "{{Secret}}"}], "actions": ["Admin"]}]}
            """);
        var ports = Parts.ToDictionary(static part => part, static _ => PortAllocator.Next(), StringComparer.Ordinal);
        Endpoint = $"http://127.0.0.1:{ports["s3"]}";
        _process = OwnedProcess.Start(
            [
                Program, "server", $"-dir={_directory.Path}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=128", "-volume.max=30", "-s3", "-s3.ip.bind=127.0.0.1", "-s3.port.iceberg=0",
                $"-s3.config={_directory.Sub("s3.json")}", $"-s3.localSocket={_directory.Sub("s3")}",
                $"-filer.localSocket={_directory.Sub("filer")}",
                .. ports.SelectMany(
                    static port => new[] { $"-{port.Key}.port={port.Value}", $"-{port.Key}.port.grpc={PortAllocator.Next()}" }),
            ],
            workingDirectory: _directory.Path);
        Client = new AmazonS3Client(
            new BasicAWSCredentials(KeyId, Secret),
            new AmazonS3Config { ServiceURL = Endpoint, AuthenticationRegion = "us-east-1", ForcePathStyle = true, MaxErrorRetry = 0 });
    }

    public static string? WhyNot => File.Exists(Program) ? null : "SeaweedFS is not installed (scripts/test installs it with micromamba)";

    public string Endpoint { get; }

    public AmazonS3Client Client { get; }

    /// <summary>Waits until the server answers, and makes the bucket.</summary>
    public async Task MakeBucketAsync() => Assert.True(
        await Wait.UntilAsync(TimeSpan.FromMinutes(2), async () =>
        {
            Assert.False(_process.HasExited, _process.Tail);
            var made = Client.PutBucketAsync(Bucket);
            await Task.WhenAny(made);
            return made.IsCompletedSuccessfully;
        }),
        _process.Tail);

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _process.DisposeAsync();
        _directory.Dispose();
    }
}
