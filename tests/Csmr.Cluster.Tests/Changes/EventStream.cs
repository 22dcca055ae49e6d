using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json;

namespace Csmr.Cluster.Tests.Changes;

/// <summary>Reads <c>GET /v1/changes</c> with the parser of .NET.</summary>
internal sealed class EventStream : IAsyncDisposable
{
    private readonly HttpResponseMessage _response;
    private readonly IAsyncEnumerator<SseItem<string>> _events;

    private EventStream(HttpResponseMessage response, Stream body) => (_response, _events) = (response, SseParser.Create(body).EnumerateAsync().GetAsyncEnumerator());

    public string? LastId { get; private set; }

    public static async Task<EventStream> OpenAsync(HttpClient http, string query = "", string? lastId = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/changes" + query);
        request.Headers.Add("Last-Event-ID", lastId is null ? [] : [lastId]);
        var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal((HttpStatusCode.OK, "text/event-stream"), (response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        return new EventStream(response, await response.Content.ReadAsStreamAsync());
    }

    /// <summary>Returns the members of the next event, without its version; null at the end of the stream.</summary>
    public async Task<string?> ReadAsync()
    {
        if (!await _events.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1)))
        {
            return null;
        }

        LastId = _events.Current.EventId;
        var shown = JsonElement.Parse(_events.Current.Data).EnumerateObject().Where(static one => one.Name is not ("version" or "isLast"));
        return string.Join(' ', shown.Select(static member => member.Value.ToString()));
    }

    public async Task ExpectAsync(params IEnumerable<string> events)
    {
        foreach (var expected in events)
        {
            Assert.Equal(expected, await ReadAsync());
        }
    }

    public ValueTask DisposeAsync()
    {
        _response.Dispose();
        return ValueTask.CompletedTask;
    }
}
