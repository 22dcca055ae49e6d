namespace Csmr.Load.Compare;

/// <summary>
/// The beginning of the requests of one client, each with an idempotency key of its own. It changes in place, so a key costs only the
/// servers.
/// </summary>
internal sealed class KeyedHead
{
    private readonly byte[] _head;
    private readonly int _lastDigit;

    public KeyedHead(string path, string prefix)
    {
        _head = HttpConnection.Head(path, $"Idempotency-Key: \"{prefix}00000000\"\r\n");
        _lastDigit = _head.AsSpan().LastIndexOf((byte)'"') - 1;
    }

    public ReadOnlySpan<byte> Next()
    {
        var digit = _lastDigit;
        for (; _head[digit] == '9'; digit--)
        {
            _head[digit] = (byte)'0';
        }

        _head[digit]++;
        return _head;
    }
}
