using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Csmr.Cli;

namespace Csmr.Unit.Tests.Cli;

/// <summary>Stands for a gateway on loopback: gives its answers in their order, one a connection, and keeps what it was asked.</summary>
internal sealed partial class GatewayDouble : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<string> _requests = [];

    private GatewayDouble() => _listener.Start();

    /// <summary>Its address.</summary>
    public string Url => $"http://{_listener.LocalEndpoint}";

    /// <summary>Runs a command against it.</summary>
    /// <param name="path">What <c>--url</c> has behind the address.</param>
    /// <param name="answers">Status and body of each answer. If the status is empty, the connection is closed without an answer.</param>
    /// <param name="command">The command, without <c>--url</c>.</param>
    /// <returns>What came of it, and the requests.</returns>
    public static Task<(int Code, string Output, string Error, IReadOnlyList<string> Requests)> RunAsync(
        string path, (string Status, string Body)[] answers, params string[] command) => RunAsync(path, answers, isTerminal: false, input: null, command);

    /// <summary>Runs a command against it.</summary>
    /// <param name="path">What <c>--url</c> has behind the address.</param>
    /// <param name="answers">Status and body of each answer.</param>
    /// <param name="isTerminal">Whether the output is a terminal.</param>
    /// <param name="input">The standard input.</param>
    /// <param name="command">The command, without <c>--url</c>.</param>
    /// <returns>What came of it, and the requests.</returns>
    public static Task<(int Code, string Output, string Error, IReadOnlyList<string> Requests)> RunAsync(
        string path, (string Status, string Body)[] answers, bool isTerminal, byte[]? input, string[] command) => ServeAsync(
            answers, (url, output, error) => Task.Run(() => CommandLine.Run([.. command, "--url", $"{url}{path}"], output, error, isTerminal, () => new MemoryStream(input ?? []))));

    /// <summary>Answers the requests of a command that gets the address in its own way.</summary>
    /// <param name="answers">Status and body of each answer.</param>
    /// <param name="run">Runs the command, with the address and the two outputs.</param>
    /// <returns>What came of it, and the requests.</returns>
    public static async Task<(int Code, string Output, string Error, IReadOnlyList<string> Requests)> ServeAsync(
        (string Status, string Body)[] answers, Func<string, TextWriter, TextWriter, Task<int>> run)
    {
        using var gateway = new GatewayDouble();
        var served = gateway.ServeAsync(answers);
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await run(gateway.Url, output, error);
        await served;
        return (code, output.ToString(), error.ToString(), gateway._requests);
    }

    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync((string Status, string Body)[] answers)
    {
        foreach (var (status, body) in answers)
        {
            using var client = await _listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
            var stream = client.GetStream();
            _requests.Add(await ReadAsync(stream));
            if (status.Length == 0)
            {
                continue;
            }

            var head = $"HTTP/1.1 {status}\r\nContent-Type: application/json\r\nContent-Length: {Encoding.UTF8.GetByteCount(body)}\r\nConnection: close\r\n\r\n";
            await stream.WriteAsync(Encoding.UTF8.GetBytes(head + body), TestContext.Current.CancellationToken);
        }

        // Further requests fail at once.
        _listener.Stop();
    }

    private static async Task<string> ReadAsync(NetworkStream stream)
    {
        using var request = new MemoryStream();
        var buffer = new byte[4096];
        while (true)
        {
            var read = await stream.ReadAsync(buffer, TestContext.Current.CancellationToken);
            request.Write(buffer, 0, read);
            var text = Encoding.UTF8.GetString(request.ToArray());
            var head = text.IndexOf("\r\n\r\n", StringComparison.Ordinal);
            var length = Length().Match(text) is { Success: true } given ? int.Parse(given.Groups["length"].ValueSpan, System.Globalization.CultureInfo.InvariantCulture) : 0;
            if (read == 0 || (head >= 0 && Encoding.UTF8.GetByteCount(text.AsSpan(head + 4)) >= length))
            {
                return text;
            }
        }
    }

    [GeneratedRegex("Content-Length: (?<length>[0-9]+)", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Length();
}
