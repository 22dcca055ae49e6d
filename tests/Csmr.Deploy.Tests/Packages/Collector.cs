using System.Collections.Concurrent;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Csmr.Deploy.Tests.Packages;

/// <summary>Takes OTLP over HTTP. Protobuf has names and ids as plain bytes, so a test can search for them.</summary>
internal sealed class Collector : IAsyncDisposable
{
    private readonly ConcurrentQueue<(string? Path, string Bytes)> _received = new();
    private readonly WebApplication _server;

    public Collector()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        _server.Run(async context =>
        {
            using var body = new StreamReader(context.Request.Body, Encoding.Latin1);
            _received.Enqueue((context.Request.Path.Value, await body.ReadToEndAsync(context.RequestAborted)));
        });
    }

    public string Url => _server.Urls.Single();

    public Task StartAsync() => _server.StartAsync();

    /// <summary>Returns all that has come for <c>traces</c>, <c>metrics</c> or <c>logs</c>.</summary>
    public string Read(string signal) => string.Concat(_received.Where(one => one.Path == $"/v1/{signal}").Select(static one => one.Bytes));

    /// <summary>Lists the names of the spans of a trace.</summary>
    public IEnumerable<string> ListSpans(string trace)
    {
        // A span begins with its trace (field 1), its id (2), its parent (4) and its name (5), each behind a tag and a length.
        const int NameAt = 22;
        var start = Encoding.Latin1.GetString([0x0A, 16, .. Convert.FromHexString(trace)]);
        return from span in Read("traces").Split(start).Skip(1)
               let fields = span[20] == 0x85 ? span.Remove(20, 6) : span // its flags (16) may come before the name
               where fields[NameAt - 2] == 0x2A
               select fields.Substring(NameAt, fields[NameAt - 1]);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
