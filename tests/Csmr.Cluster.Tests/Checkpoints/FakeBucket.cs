using System.Security.Cryptography;
using Csmr.Harness;
using Csmr.Hosting.Backups;
using Csmr.Storage.Backups;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Checkpoints;

/// <summary>A bucket with Object Lock at a loopback port. It holds one file.</summary>
internal sealed class FakeBucket : IAsyncDisposable
{
    private readonly TemporaryDirectory _keys = new();
    private readonly WebApplication _app;

    public FakeBucket()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _app = builder.Build();
        _app.Run(AnswerAsync);
    }

    public byte[] Content { get; set; } = [];

    /// <summary>The number of the next downloads that end in their middle.</summary>
    public int BrokenDownloads { get; set; }

    public int StatusOfUploadList { get; init; } = StatusCodes.Status403Forbidden;

    public async Task<IBackupFolder> OpenAsync()
    {
        await _app.StartAsync();
        await File.WriteAllTextAsync(_keys.Sub("keys"), "aws_access_key_id = test\naws_secret_access_key = test\n");
        return new S3Access(new Uri(_app.Urls.Single()), "us-east-1", _keys.Sub("keys")).Open("s3://backups");
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _keys.Dispose();
    }

    private static Task RefuseAsync(HttpResponse response, int status)
    {
        response.StatusCode = status;
        return response.WriteAsync("<Error><Code>InvalidRequest</Code><Message>Refused</Message></Error>");
    }

    private Task AnswerAsync(HttpContext context) => context.Request.Method switch
    {
        "PUT" => TakeAsync(context),
        "POST" => context.Response.WriteAsync("<Result><UploadId>1</UploadId></Result>"),
        "GET" when context.Request.Query.ContainsKey("uploads") => RefuseAsync(context.Response, StatusOfUploadList),
        "GET" when context.Request.Query.ContainsKey("list-type") =>
            context.Response.WriteAsync("<ListBucketResult><Contents><Key>file</Key></Contents></ListBucketResult>"),
        "GET" => SendAsync(context.Response),
        _ => Task.CompletedTask,
    };

    private async Task TakeAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        var hash = CryptographicOperations.HashData(HashAlgorithmName.MD5, body.ToArray());
        if (context.Request.Headers.ContentMD5 != Convert.ToBase64String(hash))
        {
            await RefuseAsync(context.Response, StatusCodes.Status400BadRequest);
            return;
        }

        Content = [.. Content, .. body.ToArray()];
        context.Response.Headers.ETag = $"\"{Convert.ToHexStringLower(hash)}\"";
    }

    // The web server closes a connection whose answer is shorter than its header says.
    private async Task SendAsync(HttpResponse response)
    {
        (response.StatusCode, response.ContentLength) = (StatusCodes.Status206PartialContent, Content.Length);
        await response.Body.WriteAsync(Content.AsMemory(0, BrokenDownloads-- > 0 ? Content.Length / 2 : Content.Length));
    }
}
