using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Csmr.Hosting.Options;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Seeds;

namespace Csmr.Hosting.Seeds;

/// <summary>Runs the <see cref="SeedNode"/> of this server with a real disk, port and clock. One lock orders its steps.</summary>
internal sealed class SeedVoter : ISeedHost, IAsyncDisposable
{
    private const int HandOverTicks = 10;

    private readonly Lock _lock = new();
    private readonly SeedSettings _settings;
    private readonly SeedTransport _transport;
    private readonly IReadOnlyDictionary<string, SeedLink> _links;
    private readonly Action<Exception> _fail;
    private readonly TcpListener _listener;
    private readonly SeedNode _node;
    private readonly HashSet<string> _asked = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();
    private readonly UngreetedConnections _ungreeted = new();
    private readonly Task _running;
    private SeedDisk _disk;
    private Task _clearing = Task.CompletedTask;
    private bool _isStopped;

    private SeedVoter(
        SeedSettings settings, SeedDisk disk, SeedTransport transport, IReadOnlyDictionary<string, SeedLink> links, Action<Exception> fail)
    {
        (_settings, _disk, _transport, _links, _fail) = (settings, disk, transport, links, fail);
        var options = new SeedOptions(settings.Cluster, settings.Name, [.. settings.List.Seeds.Select(static seed => seed.Name)]);
        _node = new SeedNode(settings.Tune(options), this, disk.Records, disk.LoadSnapshot());
        _listener = Silos.PortReservation.Listen(new IPEndPoint(settings.Listening, links[settings.Name].Seed.Port), "--seeds");
        _running = Task.WhenAll(TickAsync(), AcceptAsync());
    }

    /// <inheritdoc cref="SeedNode.IsVoting"/>
    public bool IsVoting
    {
        get
        {
            lock (_lock)
            {
                return _node.IsVoting;
            }
        }
    }

    /// <inheritdoc cref="SeedReport.IsSiloStopping"/>
    public bool IsSiloStopping { get; set; }

    HostTime ISeedHost.Now => new(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), (long)Stopwatch.GetElapsedTime(0).TotalMilliseconds);

    IDiskHistory? ISeedHost.History => _disk.History;

    /// <summary>Opens the seed's directory and its port.</summary>
    /// <param name="settings">The settings.</param>
    /// <param name="transport">Runs incoming connections.</param>
    /// <param name="links">The ways to all seeds, by name.</param>
    /// <param name="fail">Called if the disk fails or an invariant is broken. The seed has stopped then.</param>
    /// <exception cref="StartException">The port is in use.</exception>
    public static async Task<SeedVoter> StartAsync(
        SeedSettings settings, SeedTransport transport, IReadOnlyDictionary<string, SeedLink> links, Action<Exception> fail)
    {
        var disk = SeedDisk.Open(settings);
        try
        {
            return new SeedVoter(settings, disk, transport, links, fail);
        }
        catch
        {
            await disk.DisposeAsync();
            throw;
        }
    }

    /// <summary>Lets another seed lead, so that the other servers need not wait for an election.</summary>
    public async Task HandOverAsync()
    {
        var isLeading = false;
        for (var left = _links.Count > 1 ? HandOverTicks : 0; left > 0; left--)
        {
            Step(() =>
            {
                _node.HandOver();
                isLeading = _node.IsLeading;
            });
            if (!isLeading)
            {
                return;
            }

            await Task.Delay(_settings.Tick, CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isStopped = true;
        }

        await _stop.CancelAsync();
        await Task.WhenAll(_running, _clearing);
        _listener.Dispose();
        await _disk.DisposeAsync();
        _stop.Dispose();
    }

    ulong ISeedHost.Draw() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    void ISeedHost.Clear(Action done) =>
        _clearing = ThenAsync(() => Task.Run(async () => _disk = await _disk.ClearAsync(), CancellationToken.None), done);

    void ISeedHost.Append(IReadOnlyList<JournalRecord> records, Action durable) =>
        _ = ThenAsync(() => _disk.Journal.AppendAsync(SeedOptions.Group, records), durable);

    void ISeedHost.Save(Slot slot, byte[] snapshot, Action<bool> done)
    {
        var isSaved = false;
        _ = ThenAsync(async () => isSaved = await _disk.SaveAsync(slot, snapshot), () => done(isSaved));
    }

    void ISeedHost.DeleteSnapshots(Slot below) => _disk.DeleteSnapshots(below);

    void ISeedHost.Send(string seed, PeerMessage message) => _links.GetValueOrDefault(seed)?.Send(message);

    void ISeedHost.Ask(string seed, ReportRequest request, Action<SeedReport> answered)
    {
        if (!_asked.Add(seed))
        {
            return;
        }

        SeedMessage? answer = null;
        _ = ThenAsync(async () => answer = await _links[seed].AskAsync(request, CancellationToken.None), () =>
        {
            _asked.Remove(seed);
            if (answer is SeedReport report)
            {
                answered(report);
            }
        });
    }

    void ISeedHost.Log(string text, bool isWarning) => (isWarning ? _settings.Warn : _settings.Inform)(text);

    /// <summary>Starts work at once, and runs a step when it is done. That is never within the present step.</summary>
    private async Task ThenAsync(Func<Task> start, Action step)
    {
        try
        {
            await start().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            Step(step);
        }
        catch (Exception cause)
        {
            Fail(cause);
        }
    }

    private void Step(Action step)
    {
        lock (_lock)
        {
            try
            {
                if (!_isStopped)
                {
                    step();
                }
            }
            catch (Exception cause)
            {
                Fail(cause);
            }
        }
    }

    private void Fail(Exception cause)
    {
        lock (_lock)
        {
            if (!_isStopped)
            {
                _isStopped = true;
                _fail(cause);
            }
        }
    }

    private async Task TickAsync()
    {
        using var timer = new PeriodicTimer(_settings.Tick);
        await using var stopping = _stop.Token.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            Step(_node.Tick);
        }
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var socket = await _listener.AcceptSocketAsync(_stop.Token);
                _ungreeted.Add(socket);
                connections.RemoveAll(static connection => connection.IsCompleted);
                connections.Add(Task.Run(() => RunAsync(socket), CancellationToken.None));
            }
            catch (Exception cause) when (cause is SocketException or OperationCanceledException)
            {
                // The seed stops, or the process has no file handles left for a moment.
                await Task.Delay(_settings.Tick, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await Task.WhenAll(connections);
    }

    private async Task RunAsync(Socket socket)
    {
        await _transport.RunAsync(socket, seed: null, ServeGreetedAsync, _stop.Token);
        _ungreeted.Remove(socket);

        Task ServeGreetedAsync(SeedConnection connection, string sender)
        {
            _ungreeted.Remove(socket);
            return ServeAsync(connection, sender);
        }
    }

    private Task ServeAsync(SeedConnection connection, string sender) => connection.RunAsync((number, message) => Step(() =>
    {
        switch (message)
        {
            case PeerMessage peer:
                _node.Receive(sender, peer);
                break;
            case ReportRequest request:
                connection.Send(number, _node.Report(request) with { IsSiloStopping = IsSiloStopping });
                break;
            case TableRequest request:
                _node.Serve(request, answer => connection.Send(number, answer));
                break;
            case RelayRequest relay:
                _ = SeedRelay.PassAsync(relay, _links, answer => connection.Send(number, answer));
                break;
            default:
                break;
        }
    }));
}
