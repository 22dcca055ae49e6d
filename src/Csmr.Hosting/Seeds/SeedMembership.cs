using System.Diagnostics;
using System.Diagnostics.Metrics;
using Csmr.Grains;
using Csmr.Grains.Hosting.Liveness;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.Replication.Ports;
using Csmr.Replication.Seeds;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Hosting;
using Orleans.Runtime;

namespace Csmr.Hosting.Seeds;

/// <summary>
/// Keeps the cluster's membership in the seeds, and runs a seed if this server is one. It starts before the silo and stops after it. No
/// call waits for the seeds.
/// </summary>
internal sealed class SeedMembership : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    private static readonly TimeSpan QuietStart = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RepeatPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StayLimit = TimeSpan.FromSeconds(10);

    // A stopping silo that was killed keeps its status until the others vote.
    private static readonly TimeSpan StoppingAgeMax = TimeSpan.FromSeconds(30);

    private readonly SeedSettings _settings;
    private readonly SeedTransport _transport;
    private readonly SeedLink[] _links;
    private readonly SeedClient _client;
    private readonly Meter _meter = new(GrainMeter.Name);
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SeedVoter? _voter;
    private int _lastGeneration;

    public SeedMembership(SeedSettings settings)
    {
        (_settings, _transport) = (settings, new SeedTransport(settings));
        _links = [.. settings.List.Seeds.Select(seed => new SeedLink(seed, settings, _transport))];
        _client = new SeedClient(settings, _links, cause => _failed.TrySetResult(cause));
        Table = new MembershipTable(_client, settings.Cluster);
        _meter.CreateObservableGauge("csmr.seed.voting", Measure, "{seed}", "1 if the seed votes and answers, else 0");
    }

    public MembershipTable Table { get; }

    /// <summary>Completes with the cause when the server cannot continue.</summary>
    public Task<Exception> Failed => _failed.Task;

    /// <inheritdoc cref="SeedClient.GivenUp"/>
    public CancellationToken GivenUp => _client.GivenUp;

    /// <inheritdoc cref="SeedClient.Voting"/>
    public IReadOnlyList<string> Voting => _client.Voting;

    /// <summary>Starts the seed of this server, if it is one, and waits for an answer of the seeds.</summary>
    /// <exception cref="StartException">The seeds refuse this server, or do not answer in time.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (_settings.List.Find(_settings.Name) is not null)
        {
            var links = _links.ToDictionary(static link => link.Seed.Name, StringComparer.Ordinal);
            _voter = await SeedVoter.StartAsync(_settings, _transport, links, OnSeedFailed);
        }

        var answer = await WaitForAnswerAsync(cancellationToken);

        // In a rolling update, the next server stops when this one is ready. A seed without data should vote again by then.
        for (var watch = Stopwatch.StartNew(); _voter is { IsVoting: false } && watch.Elapsed < _settings.RepairLimit;)
        {
            await Task.Delay(_settings.Tick, cancellationToken);
        }

        _lastGeneration = answer.Rows.Select(static row => SiloAddress.FromParsableString(row.Silo).Generation).Append(0).Max();
    }

    /// <summary>Lets a silo use the seeds.</summary>
    public void Use(ISiloBuilder silo)
    {
        silo.Services.AddSingleton<IMembershipTable>(Table);
        silo.UseSignsOfLife();
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(this);
        silo.Services.AddSingleton<ILocalSiloDetails>(
            services => ActivatorUtilities.CreateInstance<SiloIdentity>(services, _lastGeneration));
    }

    /// <summary>Follows the stop of the silo to the stage in which Orleans signs off.</summary>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(SeedMembership), ServiceLifecycleStage.BecomeActive, static _ => Task.CompletedTask, _ =>
        {
            _client.BeginSignOff();
            return Task.CompletedTask;
        });

    /// <summary>Asks the other seeds to stay. The server's services may take seconds to stop, and its silo stops after them.</summary>
    public void BeginStop() => _voter?.IsSiloStopping = true;

    /// <summary>Waits after the silo has stopped: a seed stays while other silos sign off, because they need a majority.</summary>
    public async Task LeaveAsync()
    {
        _voter?.IsSiloStopping = false;
        if (_voter is null || GivenUp.IsCancellationRequested || Failed.IsCompleted)
        {
            return;
        }

        using var limit = new CancellationTokenSource(StayLimit);
        try
        {
            while (await IsNeededAsync(limit.Token))
            {
                await Task.Delay(_settings.Tick, limit.Token);
            }
        }
        catch (Exception cause) when (cause is OperationCanceledException or StartException)
        {
            // The seed stops anyway.
        }

        await _voter.HandOverAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _meter.Dispose();
        if (_voter is not null)
        {
            await _voter.DisposeAsync();
        }

        await Task.WhenAll(_links.Select(static link => link.DisposeAsync().AsTask()));
        _client.Dispose();
        _transport.Dispose();
    }

    private bool IsStopping(MemberRow row) => (SiloStatus)row.Status is SiloStatus.ShuttingDown or SiloStatus.Stopping
        && row.Name != _settings.Name && DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(row.AliveMs) < StoppingAgeMax;

    private async Task<bool> IsNeededAsync(CancellationToken cancellationToken)
    {
        var replies = await Task.WhenAll(_links.Select(link => link.AskAsync(new ReportRequest(""), cancellationToken)));
        var members = replies.OfType<SeedReport>().Where(static report => report.Stage == SeedStage.Member);
        if (members.Count() < _settings.List.Quorum)
        {
            return false;
        }

        // A server's row shows its stop only at the end.
        if (replies.Any(static reply => reply is SeedReport { IsSiloStopping: true }))
        {
            return true;
        }

        // A majority runs. If it gives no table, it is electing a leader.
        var table = await _client.TryAsync(command: null, cancellationToken);
        return table is null || table.Rows.Any(IsStopping);
    }

    private async Task<TableAnswer> WaitForAnswerAsync(CancellationToken cancellationToken)
    {
        var (watch, told, tellAt) = (Stopwatch.StartNew(), "", QuietStart);
        while (true)
        {
            if (await _client.TryAsync(command: null, cancellationToken) is { } answer)
            {
                return answer;
            }

            if (Failed.IsCompleted)
            {
                throw await Failed.WaitAsync(cancellationToken);
            }

            var refusals = _links.Select(static link => link.Problem).Where(static problem => problem is { IsRefusal: true }).ToArray();
            if (_links.Length - refusals.Length < _settings.List.Quorum)
            {
                throw new StartException(StartException.Usage, $"the seeds refuse this server: {refusals[0]!.Text}");
            }

            var seeds = _client.DescribeSeeds();
            if (watch.Elapsed >= _settings.StartLimit)
            {
                throw new StartException(
                    StartException.Trouble,
                    $"the seeds do not answer: {seeds}. "
                    + "The first start needs all seeds, and later ones a majority. Check --seeds and that they run.");
            }

            if (watch.Elapsed >= tellAt && seeds != told)
            {
                (told, tellAt) = (seeds, watch.Elapsed + RepeatPause);
                _settings.Warn($"Waiting for the seeds: {seeds}.");
            }

            await Task.Delay(2 * _settings.Tick, cancellationToken);
        }
    }

    private void OnSeedFailed(Exception cause) => _failed.TrySetResult(cause is JournalFailedException or IOException ? cause
        : new StartException(
            StartException.Trouble,
            $"seed {_settings.Name} has stopped: {cause.Message.TrimEnd('.')}. If this happens again, delete {_settings.Directory}",
            cause));

    private IEnumerable<Measurement<int>> Measure() => _settings.List.Seeds.Select(seed =>
        new Measurement<int>(Voting.Contains(seed.Name) ? 1 : 0, new KeyValuePair<string, object?>("seed", seed.Name)));
}
