using System.Net.Sockets;

namespace Csmr.Hosting.Seeds;

/// <summary>
/// Limits the incoming connections that have not greeted yet, so that they cannot use up the file handles. It closes the oldest one,
/// because a server greets at once. Thread-safe.
/// </summary>
internal sealed class UngreetedConnections
{
    public const int CountMax = 256;

    private readonly Lock _lock = new();
    private readonly List<Socket> _sockets = [];

    public void Add(Socket socket)
    {
        Socket? oldest = null;
        lock (_lock)
        {
            _sockets.Add(socket);
            if (_sockets.Count > CountMax)
            {
                oldest = _sockets[0];
                _sockets.RemoveAt(0);
            }
        }

        oldest?.Dispose();
    }

    public void Remove(Socket socket)
    {
        lock (_lock)
        {
            _sockets.Remove(socket);
        }
    }
}
