using System.Net.Http.Headers;
using System.Net.Mime;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Cli.Calls;
using Csmr.Client.Security;
using Csmr.Storage.Files;

namespace Csmr.Cli.Commands;

/// <summary>Sends the requests of commands to a gateway.</summary>
internal static class Gateway
{
    /// <summary>The variable with the file of the authority that signed the gateway's certificate.</summary>
    public const string AuthorityVariable = "CSMR_CA_FILE";

    /// <summary>The variable with the name in the gateway's certificate, if the address has another one, as that of a forwarded port has.</summary>
    public const string NameVariable = "CSMR_SERVER_NAME";

    /// <summary>Creates an HTTP client for a gateway. Environment variables can set the caller's key and the trusted authority.</summary>
    /// <returns>The client; null if a variable is invalid. The error is printed.</returns>
    public static HttpClient? Connect(Screen screen, string url, TimeSpan limit, Func<string, string?> environment)
    {
        var key = GatewayKey.Find(environment, out var problem);
        var name = GatewayKey.RemoveQuotes(environment(NameVariable) ?? "");
        if (name.Length > 0 && Uri.CheckHostName(name) is not (UriHostNameType.Dns or UriHostNameType.IPv4))
        {
            problem = $"{NameVariable} is '{name}', but must be a host name alone, such as csmr-gateway";
        }

        if (problem is not null)
        {
            screen.Refuse(problem);
            return null;
        }

        var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
        if (environment(AuthorityVariable)?.Trim() is { Length: > 0 } file)
        {
            var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            try
            {
                policy.CustomTrustStore.AddRange(TlsCertificates.ReadCertificates(File.ReadAllBytes(file), file));
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException)
            {
                screen.Refuse($"{AuthorityVariable} cannot be used: {cause.Message}");
                handler.Dispose();
                return null;
            }

            handler.SslOptions.CertificateChainPolicy = policy;
            handler.SslOptions.RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                ChainTrust.Of(policy.CustomTrustStore, chain, errors) == SslPolicyErrors.None ? true : throw new AuthenticationException($"The gateway's certificate is not trusted: {DescribeErrors(chain, errors)}.");
        }

        var http = new HttpClient(handler) { BaseAddress = GatewayAddress.Of(url), Timeout = limit };
        http.DefaultRequestHeaders.Authorization = key;

        // TLS takes the server's name from this header.
        http.DefaultRequestHeaders.Host = name.Length > 0 ? name : null;
        return http;
    }

    /// <summary>Sends a request, prints its answer or its failure, and returns the exit code.</summary>
    /// <param name="isJson">Whether to print the answer as it is.</param>
    public static async Task<int> ShowAsync<T>(
        Screen screen, string url, GatewayRequest request, bool isJson, Action<Screen, T> print, CancellationToken cancellation)
        where T : class
    {
        var (answer, body) = await AskAsync<T>(screen, url, request, cancellation);
        if (body is not null)
        {
            AnswerText.Print(screen, answer.Json, isJson, (_, _) => print(screen, body));
        }

        return answer.Tell(screen);
    }

    /// <summary>Sends a request whose answer is a record of <see cref="StatusJson"/>. The record is null if the request failed.</summary>
    public static async Task<(GatewayAnswer Answer, T? Body)> AskAsync<T>(
        Screen screen, string url, GatewayRequest request, CancellationToken cancellation)
        where T : class
    {
        T? body = null;
        var answer = await SendAsync(screen, url, request, json => body = StatusJson.Read<T>(json), cancellation);
        return (answer, body);
    }

    /// <summary>Sends a request whose answer has a result.</summary>
    public static Task<GatewayAnswer> CallAsync(Screen screen, string url, GatewayRequest request, CancellationToken cancellation) =>
        SendAsync(screen, url, request, RequireResult, cancellation);

    /// <summary>Sends a request.</summary>
    /// <param name="read">Throws <see cref="JsonException"/> for an answer of another server. Null if the answer has no body.</param>
    public static async Task<GatewayAnswer> SendAsync(
        Screen screen, string url, GatewayRequest request, Action<JsonElement>? read, CancellationToken cancellation)
    {
        var message = CreateRequest(request.Method, request.Path);
        if (request.Json is not null)
        {
            message.Content = new ByteArrayContent(request.Json) { Headers = { ContentType = new MediaTypeHeaderValue(MediaTypeNames.Application.Json, "utf-8") } };
        }
        else if (request.Method != HttpMethod.Get)
        {
            // If the connection closes before the answer, HttpClient repeats a request without content, although it may have been executed.
            message.Content = new ByteArrayContent([]);
        }

        foreach (var (name, value) in request.Headers)
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }

        var (json, tag) = (default(JsonElement), "");
        var answer = await UseAsync(screen, url, message, request.Limit, request.IsRead, async response =>
        {
            json = await ReadAsync(response.Content, read, cancellation);
            tag = response.Headers.TryGetValues(GatewayRequest.AnswerTag, out var tags) ? string.Concat(tags) : "";
        }, cancellation);
        return answer with { Json = json, Tag = tag };
    }

    /// <summary>Downloads a file. The file appears under its name when it is complete.</summary>
    public static async Task<int> DownloadAsync(Screen screen, string url, string path, FileInfo file, CancellationToken cancellation)
    {
        var part = $"{file.FullName}.part";
        if (Directory.Exists(file.FullName))
        {
            return screen.Refuse($"'{file}' is a directory. Give the name of a file.");
        }

        try
        {
            GatewayAnswer answer;
            await using (var output = PrivateFiles.Create(part))
            {
                answer = await UseAsync(screen, url, CreateRequest(HttpMethod.Get, path), Timeout.InfiniteTimeSpan, isRead: true, async response =>
                {
                    var content = response.Content;

                    // The error page of a proxy must not replace a backup.
                    if (content.Headers.ContentType?.MediaType != MediaTypeNames.Application.Octet)
                    {
                        throw new JsonException("no file");
                    }

                    await content.CopyToAsync(output, cancellation);
                    output.Flush(flushToDisk: true);
                }, cancellation);
            }

            if (answer.ExitCode != ExitCode.Good)
            {
                File.Delete(part);
                return answer.Tell(screen);
            }

            File.Move(part, file.FullName, overwrite: true);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return screen.Refuse($"'{file}' cannot be written: {cause.Message}");
        }

        screen.Print($"{file.FullName}: {new FileInfo(file.FullName).Length} bytes");
        return ExitCode.Good;
    }

    public static async Task<int> UploadAsync(Screen screen, string url, string path, FileInfo file, CancellationToken cancellation)
    {
        if (Directory.Exists(file.FullName))
        {
            return screen.Refuse($"'{file}' is a directory. Give the name of a file.");
        }

        try
        {
            await using var content = file.OpenRead();
            var request = CreateRequest(HttpMethod.Put, path);
            request.Content = new StreamContent(content);

            // With this header, a refusal arrives before the upload starts.
            request.Headers.ExpectContinue = true;
            var answer = await UseAsync(screen, url, request, Timeout.InfiniteTimeSpan, isRead: false, stored =>
                ReadAsync(stored.Content, static json => StatusJson.Read<CheckpointAnswer>(json), cancellation), cancellation);
            if (answer.ExitCode != ExitCode.Good)
            {
                return answer.Tell(screen);
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return screen.Refuse(cause.Message);
        }

        screen.Print($"{file.Name} is uploaded and verified");
        return ExitCode.Good;
    }

    /// <summary>Returns a member as text; empty if it does not exist.</summary>
    public static string Text(JsonElement json, string name) => json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value)
        ? value.ValueKind switch
        {
            JsonValueKind.Null => "",
            JsonValueKind.String => value.GetString()!,
            _ => value.GetRawText(),
        }
        : "";

    /// <summary>A server with TLS ends a connection without TLS, and gives no answer.</summary>
    /// <returns>A sentence that begins with a space; empty if the failure is of another kind.</returns>
    public static string SuggestTls(HttpClient http, Exception cause) =>
        cause is HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse } && http.BaseAddress?.Scheme == Uri.UriSchemeHttp
            ? " If the gateway uses TLS, its address begins with https://."
            : "";

    private static async Task<JsonElement> ReadAsync(HttpContent content, Action<JsonElement>? read, CancellationToken cancellation)
    {
        var text = await content.ReadAsStringAsync(cancellation);
        if (read is null)
        {
            return text.Length == 0 ? default : throw new JsonException("an answer without a body was expected");
        }

        var json = JsonElement.Parse(text);
        read(json);
        return json;
    }

    private static void RequireResult(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object || !json.TryGetProperty("result", out _))
        {
            throw new JsonException("there is no result");
        }
    }

    private static string DescribeErrors(X509Chain? chain, SslPolicyErrors errors) => errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
        ? $"it is for another host name. Set the variable {NameVariable} to a name in the certificate"
        : string.Join(", ", (chain?.ChainStatus ?? []).Select(static status => status.StatusInformation.Trim().TrimEnd('.')).Distinct(StringComparer.Ordinal));

    // The path is relative to the gateway's address, which may have a path itself.
    private static HttpRequestMessage CreateRequest(HttpMethod method, string path) => new(method, path.TrimStart('/'));

    /// <summary>Sends a request, and gives a good answer to a reader as it arrives.</summary>
    public static async Task<GatewayAnswer> UseAsync(
        Screen screen, string url, HttpRequestMessage request, TimeSpan limit, bool isRead, Func<HttpResponseMessage, Task> use, CancellationToken cancellation)
    {
        using var http = Connect(screen, url, limit, Environment.GetEnvironmentVariable);
        if (http is null)
        {
            return new GatewayAnswer(ExitCode.Usage);
        }

        try
        {
            using var asked = request;
            using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (answer.IsSuccessStatusCode)
            {
                await use(answer);
                return new GatewayAnswer(ExitCode.Good);
            }

            return GatewayAnswer.FromFailure(url, answer, await answer.Content.ReadAsStringAsync(cancellation), isRead, http.DefaultRequestHeaders.Authorization is not null);
        }
        catch (HttpRequestException cause) when (cause.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError)
        {
            var remedy = cause.InnerException is AuthenticationException
                ? $" If the gateway does not use TLS, write http:// instead of https://. If your own authority signed its certificate, set the variable {AuthorityVariable} to the authority's file."
                : "";
            var reason = cause.GetBaseException().Message;
            var problem = $"{GatewayAddress.Format(url)} cannot be reached. Nothing was changed. {reason}{remedy}";
            return new GatewayAnswer(ExitCode.Usage) { Problem = problem };
        }
        catch (JsonException)
        {
            var problem = $"the server at {GatewayAddress.Format(url)} is no gateway of a cluster";
            return new GatewayAnswer(isRead ? ExitCode.Usage : ExitCode.Unknown) { Problem = problem };
        }
        catch (Exception cause) when (cause is HttpRequestException or SocketException or TaskCanceledException or IOException)
        {
            // HttpClient throws a bare SocketException if the server ends just after it has accepted the connection.
            return new GatewayAnswer(isRead ? ExitCode.Usage : ExitCode.Unknown)
            {
                Problem = $"no answer from {GatewayAddress.Format(url)}.{(isRead ? "" : " The request may have been executed: check the current state before you retry it.")} {(cause.InnerException ?? cause).Message}"
                    + SuggestTls(http, cause),
            };
        }
    }
}
