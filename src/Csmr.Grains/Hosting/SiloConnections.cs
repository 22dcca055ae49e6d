using System.Collections.Concurrent;
using System.Net;
using Csmr.Grains.Silos;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting;

/// <summary>
/// Leaves one connection between two silos. If both open one at the same moment, Orleans spreads messages over both, and messages that belong together arrive apart
/// (docs/inside/performance.md). So when a silo joins, the silo with the greater address closes its connection. Messages on it are lost, as with any broken
/// connection. Thread-safe.
/// </summary>
internal sealed class SiloConnections(ILocalSiloDetails self, TimeProvider clock)
{
    // Orleans may still put messages on a connection that was just closed.
    private static readonly TimeSpan ClosingPause = TimeSpan.FromMilliseconds(100);
    private const int TriesMax = 10;

    private readonly ConcurrentDictionary<IPEndPoint, ConnectionContext> _opened = new();

    /// <summary>Wraps the handler of outbound connections, to record which ones are open.</summary>
    public ConnectionDelegate Track(ConnectionDelegate next) => async context =>
    {
        if (context.RemoteEndPoint is not IPEndPoint endpoint)
        {
            // Tests may connect silos without sockets.
            await next(context);
            return;
        }

        var opened = KeyValuePair.Create(Normalize(endpoint), context);
        _opened[opened.Key] = context;
        try
        {
            await next(context);
        }
        finally
        {
            _opened.TryRemove(opened);
        }
    };

    /// <summary>Tells whether this silo has opened a connection to another one.</summary>
    public bool HasOpened(SiloAddress other) => _opened.ContainsKey(Normalize(other.Endpoint));

    /// <summary>Leaves one connection to another silo.</summary>
    /// <param name="isJoining">Whether this silo is still joining. Afterwards both connections may carry calls, and none is closed.</param>
    /// <returns>Completes when one connection is left, or the other silo does not answer.</returns>
    public async Task KeepOneAsync(ISiloGrain other, SiloAddress address, Func<bool> isJoining)
    {
        // If the remaining connection was not ready, the silo that has closed its own has opened another one. So this silo asks again.
        for (var tries = 0; tries < TriesMax && isJoining(); tries++)
        {
            if (!await AskAsync(other, HasOpened(address)) || !HasOpened(address) || !isJoining())
            {
                return;
            }

            await CloseIfGreaterAsync(address);
        }
    }

    /// <summary>Answers another silo, which asks whether this one has opened a connection to it.</summary>
    /// <param name="hasOpened">Whether the other silo has opened a connection to this one.</param>
    /// <returns>Whether this silo had a connection of its own. It may have closed that one, if there were two.</returns>
    public async Task<bool> AnswerAsync(SiloAddress asker, bool hasOpened)
    {
        var hadOpened = HasOpened(asker);
        if (hadOpened && hasOpened)
        {
            await CloseIfGreaterAsync(asker);
        }

        return hadOpened;
    }

    private async Task<bool> AskAsync(ISiloGrain other, bool hasOpened)
    {
        try
        {
            return await other.HasOpenedAsync(self.SiloAddress, hasOpened);
        }
        catch (Exception)
        {
            // The silo has left, or its release lacks this call. Two connections are slower, but they work.
            return false;
        }
    }

    /// <summary>Closes this silo's connection to another one, if this silo has the greater address.</summary>
    private async Task CloseIfGreaterAsync(SiloAddress other)
    {
        if (self.SiloAddress.CompareTo(other) > 0 && _opened.TryRemove(Normalize(other.Endpoint), out var own))
        {
            own.Abort(new ConnectionAbortedException("the other server has opened one too"));
            await Task.Delay(ClosingPause, clock);
        }
    }

    // A socket for IPv4 and IPv6 reports IPv4 addresses in the form of IPv6.
    private static IPEndPoint Normalize(IPEndPoint endpoint) => endpoint.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(endpoint.Address.MapToIPv4(), endpoint.Port) : endpoint;
}
