using System.Text;

namespace Csmr.Load.Compare.Books;

/// <summary>The books of CSMR over REST.</summary>
internal sealed class RestBooks(string name, Uri url, bool isKeyed) : HttpTarget(name, url), IBooksTarget
{
    private const string Route = "/v1/book";

    private static readonly byte[] Head = HttpConnection.Head(Route);

    private readonly Dictionary<int, KeyedHead> _keyedHeads = [];

    public ValueTask BookAsync(int client, Booking booking)
    {
        var (customer, teller, branch, line, amount) = booking;
        var body = FormattableString.Invariant(
            $$"""{"customer":"{{customer}}","teller":"{{teller}}","branch":"{{branch}}","line":"{{line}}","amount":{{amount}}}""");
        var connection = Connection(client);
        connection.Compose(isKeyed ? _keyedHeads[client].Next() : Head, Encoding.UTF8.GetBytes(body));
        return connection.CallAsync();
    }

    protected override Task PrepareAsync(int client, HttpConnection connection)
    {
        _keyedHeads[client] = new KeyedHead(Route, $"{Guid.NewGuid():N}-");
        return Task.CompletedTask;
    }
}
