using System.Net;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Csmr.Storage.Backups;

namespace Csmr.Hosting.Backups;

/// <summary>A prefix in a bucket. It uses only requests that the services with S3's interface have in common.</summary>
internal sealed class S3Folder(S3Access access, string bucket, string prefix) : IBackupFolder
{
    // An upload has 10,000 parts at most. Below the level of volumes, a file may be larger than one. Then the size of its parts
    // doubles every 2,000 parts, so it can have 480 GiB.
    private const int FirstPartBytes = 8 << 20;
    private const int PartsOfOneSize = 2_000;

    private const int DownloadTriesMax = 4;

    // For one request with its retries.
    private static readonly TimeSpan RequestLimit = TimeSpan.FromMinutes(5);

    private readonly string _start = prefix.Length == 0 ? "" : $"{prefix}/";
    private readonly Lock _lock = new();
    private AmazonS3Client? _client;

    public string Place => $"s3://{bucket}/{prefix}".TrimEnd('/');

    // All parts of such a file are small and equal.
    public long VolumeBytes => (long)FirstPartBytes * PartsOfOneSize;

    public async Task<IReadOnlyList<FolderEntry>> ListAsync(CancellationToken cancellationToken)
    {
        var files = new List<FolderEntry>();
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = _start, Delimiter = "/" };
        do
        {
            var page = await SendAsync("list", (s3, token) => s3.ListObjectsV2Async(request, token), cancellationToken);
            files.AddRange((page.S3Objects ?? [])
                .Select(file => new FolderEntry(file.Key[_start.Length..], file.Size ?? 0, ToTime(file.LastModified))));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);

        return [.. files, .. await ListUploadsAsync(cancellationToken)];
    }

    public async Task WriteAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        var (key, parts) = (_start + name, new List<PartETag>());
        using var part = new MemoryStream();
        string? upload = null;
        try
        {
            await foreach (var piece in content.WithCancellation(cancellationToken))
            {
                // Some services need parts of equal size, so a piece is divided.
                for (var rest = piece; !rest.IsEmpty;)
                {
                    var room = (FirstPartBytes << (parts.Count / PartsOfOneSize)) - (int)part.Length;
                    var count = Math.Min(room, rest.Length);
                    await (room == 0 ? SendPartAsync() : part.WriteAsync(rest[..count], cancellationToken).AsTask());
                    rest = rest[count..];
                }
            }

            if (upload is null)
            {
                await WriteWholeAsync(key, part, cancellationToken);
                return;
            }

            await SendPartAsync();
            var end = new CompleteMultipartUploadRequest { BucketName = bucket, Key = key, UploadId = upload, PartETags = parts };
            await SendAsync("write", (s3, token) => s3.CompleteMultipartUploadAsync(end, token), cancellationToken);
        }
        catch (Exception) when (upload is not null && !cancellationToken.IsCancellationRequested)
        {
            await DeleteAsync(new FolderEntry(name, 0, default, upload), cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        async Task SendPartAsync()
        {
            upload ??= (await SendAsync("write", (s3, token) => s3.InitiateMultipartUploadAsync(bucket, key, token), cancellationToken))
                .UploadId;
            var next = new UploadPartRequest
            {
                BucketName = bucket,
                Key = key,
                UploadId = upload,
                PartNumber = parts.Count + 1,
                PartSize = part.Length,
                MD5Digest = TryHash(part),
                InputStream = Rewind(part),
                UseChunkEncoding = false,
            };
            var sent = await SendAsync("write", (s3, token) => s3.UploadPartAsync(next, token), cancellationToken);
            parts.Add(new PartETag(parts.Count + 1, sent.ETag));
            part.SetLength(0);
        }
    }

    public Task ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken) => SendAsync(
        "read",
        async (s3, token) =>
        {
            var range = new ByteRange(offset, offset + buffer.Length - 1);
            for (var tries = 1; ; tries++)
            {
                using var answer =
                    await s3.GetObjectAsync(new GetObjectRequest { BucketName = bucket, Key = _start + name, ByteRange = range }, token);

                // Other bytes would look like a damaged backup.
                if (answer.ContentLength != buffer.Length)
                {
                    throw new IOException($"the service has sent {answer.ContentLength} bytes of {name} instead of {buffer.Length}");
                }

                try
                {
                    await answer.ResponseStream.ReadExactlyAsync(buffer, token);
                    return true;
                }
                catch (Exception) when (tries < DownloadTriesMax && !token.IsCancellationRequested)
                {
                    // The SDK retries a request only until it has the headers of the answer.
                }
            }
        },
        cancellationToken);

    public async Task DeleteAsync(FolderEntry file, CancellationToken cancellationToken)
    {
        try
        {
            await (file.Upload is { } upload
                ? SendAsync(
                    "delete in", (s3, token) => s3.AbortMultipartUploadAsync(bucket, _start + file.Name, upload, token), cancellationToken)
                : (Task)SendAsync("delete in", (s3, token) => s3.DeleteObjectAsync(bucket, _start + file.Name, token), cancellationToken));
        }
        catch (IOException cause) when (cause.InnerException is AmazonServiceException { StatusCode: HttpStatusCode.NotFound })
        {
            // Another server has deleted it.
        }
    }

    private static DateTimeOffset ToTime(DateTime? time) => new(time?.ToUniversalTime() ?? DateTime.UnixEpoch);

    private static MemoryStream Rewind(MemoryStream part) => new(part.GetBuffer(), 0, (int)part.Length, writable: false);

    /// <summary>A bucket with Object Lock needs this checksum. Returns null on a system that forbids MD5.</summary>
    private static string? TryHash(MemoryStream part)
    {
        try
        {
            var content = part.GetBuffer().AsSpan(0, (int)part.Length);
            return Convert.ToBase64String(CryptographicOperations.HashData(HashAlgorithmName.MD5, content));
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private async Task WriteWholeAsync(string key, MemoryStream part, CancellationToken cancellationToken)
    {
        var whole = new PutObjectRequest
        {
            BucketName = bucket,
            Key = key,
            MD5Digest = TryHash(part),
            InputStream = Rewind(part),
            UseChunkEncoding = false,
        };
        await SendAsync("write", (s3, token) => s3.PutObjectAsync(whole, token), cancellationToken);
    }

    /// <summary>Lists the uploads of killed servers. One page is enough, because each backup removes those before it.</summary>
    private async Task<IEnumerable<FolderEntry>> ListUploadsAsync(CancellationToken cancellationToken)
    {
        try
        {
            var page = await SendAsync("list", (s3, token) => s3.ListMultipartUploadsAsync(bucket, _start, token), cancellationToken);
            return (page.MultipartUploads ?? []).Where(upload => upload.Key.StartsWith(_start, StringComparison.Ordinal))
                .Select(upload => new FolderEntry(upload.Key[_start.Length..], 0, ToTime(upload.Initiated), upload.UploadId));
        }
        catch (IOException cause) when (cause.InnerException is AmazonServiceException { StatusCode: >= HttpStatusCode.BadRequest })
        {
            // A restore needs no right to see them, and a service may lack this request.
            return [];
        }
    }

    private async Task<T> SendAsync<T>(string verb, Func<IAmazonS3, CancellationToken, Task<T>> send, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(RequestLimit);
        try
        {
            return await send(Connect(), limit.Token);
        }
        catch (Exception cause) when (!cancellationToken.IsCancellationRequested)
        {
            // The SDK throws exceptions of many types: its own, those of HTTP and sockets, and time-outs.
            var reason = cause is AmazonServiceException { ErrorCode.Length: > 0 } refusal ? $"{refusal.ErrorCode}: {refusal.Message}"
                : limit.IsCancellationRequested ? "the service does not answer"
                : cause.Message;
            var keys = cause is AmazonServiceException { StatusCode: HttpStatusCode.Forbidden }
                ? $" (with the keys {(access.CredentialsFile is { } file ? $"in {file}" : "that Amazon's SDK has found")})"
                : "";
            throw new IOException($"cannot {verb} {Place}{(access.Endpoint is { } at ? $" at {at}" : "")}: {reason}{keys}", cause);
        }
    }

    // The client lives as long as the process. It is made at the first request, because the SDK may then look for credentials.
    private AmazonS3Client Connect()
    {
        lock (_lock)
        {
            return _client ??= access.CredentialsFile is { } file ? new(new S3KeyFile(file), Configure()) : new(Configure());
        }
    }

    private AmazonS3Config Configure()
    {
        // Many services refuse the newer checksums. The signature covers the content, and each backup is read back.
        var config = new AmazonS3Config
        {
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (access.Endpoint is { } endpoint)
        {
            (config.ServiceURL, config.AuthenticationRegion, config.ForcePathStyle) = (endpoint.ToString(), access.Region, true);
        }
        else
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(access.Region);
        }

        return config;
    }
}
