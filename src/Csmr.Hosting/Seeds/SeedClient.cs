using System.Collections.Concurrent;
using System.Diagnostics;
using Csmr.Hosting.Options;
using Csmr.Replication.Seeds;

namespace Csmr.Hosting.Seeds;

/// <summary>Reads and changes the table. It asks the seeds in turn until the leader answers. Thread-safe.</summary>
/// <param name="settings">The settings.</param>
/// <param name="links">The ways to all seeds.</param>
/// <param name="fail">Called if the seeds no longer have the table that this server knows.</param>
internal sealed class SeedClient(SeedSettings settings, IReadOnlyList<SeedLink> links, Action<Exception> fail) : IMembersStore, IDisposable
{
    // Orleans retries after an exception, but with pauses that grow to a minute.
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<SeedLink, NotLeading?> _refusals = new();
    private readonly CancellationTokenSource _givenUp = new();
    private TableAnswer? _newest;
    private int _leader;
    private bool _isSilent;
    private long _wholeAt = Stopwatch.GetTimestamp();
    private bool _isMissingLogged;
    private volatile bool _isSigningOff;

    /// <summary>Cancelled when the silo cannot sign off. Its stop need not wait for that.</summary>
    public CancellationToken GivenUp => _givenUp.Token;

    /// <summary>The seeds that vote, by the leader's last answer; none while the seeds do not answer.</summary>
    public IReadOnlyList<string> Voting { get; private set; } = [];

    /// <summary>The silo has finished its work, and begins to sign off.</summary>
    public void BeginSignOff() => _isSigningOff = true;

    public async Task<MembersView> ReadAsync(CancellationToken cancellationToken)
    {
        var answer = await CallAsync(command: null, cancellationToken);
        return new MembersView(answer.Version, answer.Rows);
    }

    public async Task<bool> ExecuteAsync(MembersCommand command, CancellationToken cancellationToken) =>
        (await CallAsync(command, cancellationToken)).IsDone;

    /// <summary>Asks each seed once, the last leader first. If the leader does not answer, its followers pass the request on.</summary>
    /// <returns>The leader's answer; null if there is none.</returns>
    /// <exception cref="StartException">The seeds no longer have the table that this server knows.</exception>
    public async Task<TableAnswer?> TryAsync(MembersCommand? command, CancellationToken cancellationToken)
    {
        var first = Volatile.Read(ref _leader);
        var replies = new SeedMessage?[links.Count];
        foreach (var place in Enumerable.Range(first, links.Count).Select(turn => turn % links.Count))
        {
            replies[place] = await AskAsync(place, relayTo: null, command, cancellationToken);
            _refusals[links[place]] = replies[place] as NotLeading;
            if (replies[place] is TableAnswer answer)
            {
                return answer;
            }
        }

        var silent = links.Where((_, place) => replies[place] is null).Select(static link => link.Seed.Name).ToArray();
        foreach (var (place, reply) in replies.Index())
        {
            if (reply is NotLeading { Leader: var leader } && leader != settings.Name && silent.Contains(leader)
                && await AskAsync(place, leader, command, cancellationToken) is TableAnswer answer)
            {
                return answer;
            }
        }

        return null;
    }

    /// <summary>Says of each seed why it has given no answer.</summary>
    public string DescribeSeeds() => string.Join("; ", links.Select(link => (link.Problem, _refusals.GetValueOrDefault(link)) switch
    {
        ({ } problem, _) => $"{link.Seed.Name} at {link.Seed.Address}: {problem.Text}",
        (_, null) => $"{link.Seed.Name} at {link.Seed.Address} does not answer",
        (_, { Leader: var leader }) when leader == settings.Name => $"{link.Seed.Name} follows another server with the name {leader}",
        (_, { Leader: { Length: > 0 } leader }) => $"{link.Seed.Name} follows {leader}",
        (_, { Stage: SeedStage.Member }) => $"{link.Seed.Name} waits for a majority",
        _ => $"{link.Seed.Name} has no data and waits for the others",
    }));

    public void Dispose() => _givenUp.Dispose();

    private async Task<SeedMessage?> AskAsync(int place, string? relayTo, MembersCommand? command, CancellationToken cancellationToken)
    {
        var known = Volatile.Read(ref _newest);
        var request = new TableRequest(known?.Table ?? 0, command);
        var reply = await links[place].AskAsync(relayTo is null ? request : new RelayRequest(relayTo, request), cancellationToken);
        if (reply is TableAnswer answer)
        {
            await RequireSameTableAsync(known, answer);
            Note(place, answer);
        }

        return reply;
    }

    private async Task<TableAnswer> CallAsync(MembersCommand? command, CancellationToken cancellationToken)
    {
        var watch = Stopwatch.StartNew();
        while (!_givenUp.IsCancellationRequested && watch.Elapsed < CallLimit)
        {
            if (await TryAsync(command, cancellationToken) is { } answer)
            {
                return answer;
            }

            if (watch.Elapsed >= settings.SilenceLimit)
            {
                NoteSilence();
                await GiveUpSignOffAsync();
            }

            await Task.Delay(settings.Tick * (watch.Elapsed < settings.SilenceLimit ? 1 : 10), cancellationToken);
        }

        throw new TimeoutException($"The seeds do not answer: {DescribeSeeds()}");
    }

    // Y2: Orleans would ignore a table with a lower version, so this silo would not see the others.
    private async Task RequireSameTableAsync(TableAnswer? known, TableAnswer answer)
    {
        if (known is not null && (answer.Table != known.Table || answer.Version < known.Version))
        {
            var failure = new StartException(
                StartException.Trouble,
                "the seeds have lost the membership table that this server knows, and have begun another one. Start the server again");
            fail(failure);
            await GiveUpSignOffAsync();
            throw failure;
        }
    }

    private Task GiveUpSignOffAsync() => _isSigningOff ? _givenUp.CancelAsync() : Task.CompletedTask;

    private void Note(int leader, TableAnswer answer)
    {
        lock (_lock)
        {
            (_leader, Voting, _newest) = (leader, answer.Voting, _newest?.Version > answer.Version ? _newest : answer);
            if (_isSilent)
            {
                _isSilent = false;
                settings.Inform("The seeds answer again.");
            }

            NoteMissing([.. links.Select(static link => link.Seed.Name).Except(Voting, StringComparer.Ordinal)]);
        }
    }

    private void NoteMissing(string[] seeds)
    {
        if (seeds.Length == 0)
        {
            if (_isMissingLogged)
            {
                settings.Inform("All seeds vote again.");
            }

            (_wholeAt, _isMissingLogged) = (Stopwatch.GetTimestamp(), false);
        }
        else if (!_isMissingLogged && Stopwatch.GetElapsedTime(_wholeAt) > settings.MissingLimit)
        {
            _isMissingLogged = true;
            settings.Warn($"These seeds do not vote: {string.Join(", ", seeds)}. Start them, before another failure costs the majority.");
        }
    }

    private void NoteSilence()
    {
        lock (_lock)
        {
            if (!_isSilent)
            {
                (_isSilent, Voting) = (true, []);
                settings.Warn($"The seeds do not answer, so no server can join or leave. Calls go on. {DescribeSeeds()}.");
            }
        }
    }
}
