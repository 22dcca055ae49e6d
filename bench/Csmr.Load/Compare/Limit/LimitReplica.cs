using System.Net.Sockets;
using System.Text;

namespace Csmr.Load.Compare.Limit;

/// <summary>
/// The leader or the follower of the replicated limit. One thread does all of its work.
/// A call is two fields of a batch: the key, and the value in JSON. A get has an empty value.
/// </summary>
internal sealed class LimitReplica(string path) : IDisposable
{
    private const int JournalBytes = 64 << 20;

    private readonly RingJournal _journal = new(path, JournalBytes);
    private readonly Dictionary<string, byte[]> _values = new(StringComparer.Ordinal);
    private readonly Batch _puts = new();
    private readonly Batch _confirmation = new();

    /// <summary>Serves the gateway. It ends with an exception when the gateway or the follower ends.</summary>
    public static async Task<int> LeadAsync(int port, int followerPort, string path, CancellationToken cancellation)
    {
        using var replica = new LimitReplica(path);
        using var follower = await BlockingSockets.ConnectAsync(followerPort, cancellation);
        using var gateway = BlockingSockets.Accept(port);
        var calls = new Batch();
        var answers = new Batch();
        while (!cancellation.IsCancellationRequested)
        {
            calls.Receive(gateway);
            replica.Commit(calls, follower);
            replica.Answer(calls, answers);
            answers.Send(gateway);
        }

        return 0;
    }

    /// <summary>Serves the leader. It ends with an exception when the leader ends.</summary>
    public static int Follow(int port, string path, CancellationToken cancellation)
    {
        using var replica = new LimitReplica(path);
        using var leader = BlockingSockets.Accept(port);
        while (!cancellation.IsCancellationRequested)
        {
            replica.Confirm(leader);
        }

        return 0;
    }

    public void Dispose() => _journal.Dispose();

    /// <summary>Both replicas flush at the same time. The follower also confirms a batch without puts, because gets need that.</summary>
    private void Commit(Batch calls, Socket follower)
    {
        _puts.Clear();
        while (calls.HasMore)
        {
            var key = calls.Read();
            var value = calls.Read();
            if (!value.IsEmpty)
            {
                _puts.Add(key);
                _puts.Add(value);
            }
        }

        _puts.Send(follower);
        FlushPuts();
        _confirmation.Receive(follower);
        ApplyPuts();
    }

    private void Confirm(Socket leader)
    {
        _puts.Receive(leader);
        FlushPuts();
        _confirmation.Send(leader);
        ApplyPuts();
    }

    /// <summary>Gives each call one field, which is the value for a get. All calls of a batch overlap, so gets may see its puts.</summary>
    private void Answer(Batch calls, Batch answers)
    {
        calls.Rewind();
        answers.Clear();
        while (calls.HasMore)
        {
            var key = calls.Read();
            var isGet = calls.Read().IsEmpty;
            answers.Add(isGet ? Find(key) : []);
        }
    }

    private ReadOnlySpan<byte> Find(ReadOnlySpan<byte> key) =>
        _values.TryGetValue(Encoding.UTF8.GetString(key), out var value) ? value : "null"u8;

    private void FlushPuts()
    {
        if (!_puts.IsEmpty)
        {
            _journal.Append(_puts.Bytes);
        }
    }

    private void ApplyPuts()
    {
        while (_puts.HasMore)
        {
            var key = Encoding.UTF8.GetString(_puts.Read());
            _values[key] = _puts.Read().ToArray();
        }
    }
}
