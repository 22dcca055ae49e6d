using System.Collections.Concurrent;
using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.EntityFrameworkCore;
using Csmr.Harness;
using Csmr.Unit.Tests.Entities.Rows;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Unit.Tests.Projections;

/// <summary>What a program with projections does at its start, and while it has no work.</summary>
public sealed class ProjectionProgramTests : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory _place = new();
    private readonly InMemoryCluster _cluster = ProjectedSlips.CreateCluster("slip");
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _log = new();
    private readonly ConcurrentQueue<string> _problems = new();
    private readonly List<IHost> _programs = [];
    private int _seedings;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await program.StopAsync(CancellationToken.None);
            program.Dispose();
        }

        _place.Dispose();
    }

    [Fact]
    public async Task Projections_CreateAndSeedTheirDatabaseOnce_AndLogNothingWhileIdle()
    {
        var settings = Open("rows.db");
        await StartAsync(settings);
        await UntilAsync(async () => _seedings > 0 && await ReadStatesAsync(settings) is [{ IsSynced: true }, { IsSynced: true }]);
        await StartAsync(settings);
        await UntilAsync(() => Task.FromResult(_seedings == 2));
        await AwaitRenewalAsync(settings);
        Assert.DoesNotContain(_log, static line => line.Level > LogLevel.Information);
        _log.Clear();

        await AwaitRenewalAsync(settings);

        Assert.Empty(_log);
        Assert.Equal(2, _seedings);
    }

    [Fact]
    public async Task Database_ThatCannotBeOpened_IsReported_AndCreatedLater()
    {
        var settings = Open("missing/rows.db");
        await StartAsync(settings);

        await AwaitProblemAsync("unable to open database file");
        Directory.CreateDirectory(_place.Sub("missing"));

        await UntilAsync(async () => _seedings > 0 && await ReadStatesAsync(settings) is [{ IsSynced: true }, { IsSynced: true }]);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Database_ThatIsLocked_IsReported_BeforeItsDriverGivesUp()
    {
        var settings = Open("rows.db");
        await settings.CreateAsync();
        await using var holder = settings.Open();
        await using var held = await holder.Database.BeginTransactionAsync(Cancellation);

        await StartAsync(settings);

        await AwaitProblemAsync("does not answer, or a table is locked");
    }

    [Fact]
    public async Task Tables_OfVersion130_AreOpened_AndLoseNoRow()
    {
        var settings = Open("rows.db");
        await _cluster.Service<ISlipCalls>().OpenAsync("a", "anna", 2, cancellationToken: Cancellation);
        var position = (await _cluster.ReadChangesAsync(new { store = "slip" }, new CallOptions(), Cancellation)).Next;
        await settings.ExecuteAsync(
            """
            CREATE TABLE csmr_projections (Name TEXT NOT NULL PRIMARY KEY, Stamp INTEGER NOT NULL, Owner TEXT NULL, Shape TEXT NOT NULL,
                Position TEXT NULL, Round INTEGER NOT NULL, IsSynced INTEGER NOT NULL, CurrentAtMs INTEGER NULL, Failures TEXT NOT NULL);
            CREATE TABLE SlipRow (Id TEXT NOT NULL PRIMARY KEY, Owner TEXT NOT NULL, Length INTEGER NOT NULL, Mail TEXT NULL,
                csmr_round INTEGER NOT NULL);
            CREATE TABLE Customer (Id TEXT NOT NULL PRIMARY KEY, Name TEXT NOT NULL, csmr_round INTEGER NOT NULL);
            CREATE TABLE DrawnNote (Id TEXT NOT NULL REFERENCES SlipRow ON DELETE CASCADE);
            INSERT INTO SlipRow VALUES ('a', 'anna', 1, NULL, 7);
            INSERT INTO DrawnNote VALUES ('a');
            """,
            $$$"""INSERT INTO csmr_projections VALUES ('SlipRow', 5, NULL, '0 0 0123456789abcdef', '{{{position}}}', 7, 1, 9, '{{}}')""");

        await StartAsync(settings);

        await UntilAsync(async () => await settings.ReadAsync<SlipRow>() is [{ Id: "a", Length: 2 }]);
        Assert.Single(await settings.ReadAsync<DrawnNote>());
    }

    private static async Task UntilAsync(Func<Task<bool>> condition) => Assert.True(await Wait.UntilAsync(Limit, condition, Cancellation));

    private static Task<List<ProjectionState>> ReadStatesAsync(TableSettings settings) => settings.ReadAsync<ProjectionState>();

    private static async Task AwaitRenewalAsync(TableSettings settings)
    {
        var before = await ReadStatesAsync(settings);
        await UntilAsync(async () => !(await ReadStatesAsync(settings)).Intersect(before).Any());
    }

    private Task AwaitProblemAsync(string text) =>
        UntilAsync(() => Task.FromResult(_problems.Any(problem => problem.Contains(text, StringComparison.Ordinal))));

    private TableSettings Open(string file) => new(
        use => use.UseSqlite($"Data Source={_place.Sub(file)};Pooling=False"),
        static model =>
        {
            model.AddCsmrProjection<SlipRow>();
            model.AddCsmrProjection<ReferenceChecks.Customer>();
            model.Entity<DrawnNote>();
        });

    private async Task StartAsync(TableSettings settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.AddProvider(new Lines(_log));
        builder.Services.AddSingleton<ICsmrCaller>(new ReportingCaller(_cluster, _problems));
        builder.Services.AddScoped(provider => new ModelledTables(settings)
        {
            Adjust = use => use.UseLoggerFactory(provider.GetRequiredService<ILoggerFactory>())
                .UseAsyncSeeding((_, _, _) => Task.FromResult(Interlocked.Increment(ref _seedings))),
        });
        builder.Services.AddCsmrProjection<ModelledTables, Slip, SlipRow>(
            static (key, slip) => new SlipRow(key, slip.Owner, slip.Length), Configure);
        builder.Services.AddCsmrProjection<ModelledTables, Slip, ReferenceChecks.Customer>(
            static (key, slip) => new ReferenceChecks.Customer(key, slip.Owner), Configure);
        _programs.Add(builder.Build());
        await _programs[^1].StartAsync(Cancellation);

        static void Configure(ProjectionOptions options) => options.CreatesDatabase = true;
    }

    private sealed class ReportingCaller(ICsmrCaller cluster, ConcurrentQueue<string> problems) : ICsmrCaller
    {
        public JsonSerializerOptions SerializerOptions => cluster.SerializerOptions;

        public Task<CallResult> InvokeAsync(
            string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default)
        {
            if (JsonSerializer.SerializeToNode(arguments)?["projection"]?["problem"] is { } problem)
            {
                problems.Enqueue(problem.ToString());
            }

            // The cluster in memory waits for a change as long as the call may last.
            var brief = options! with { Timeout = TimeSpan.FromMilliseconds(500) };
            return cluster.InvokeAsync(operation, arguments, brief, cancellationToken);
        }

        public ICsmrCaller NewSession() => cluster.NewSession();
    }

    private sealed class Lines(ConcurrentQueue<(LogLevel Level, string Text)> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                lines.Enqueue((logLevel, formatter(state, exception)));
            }
        }

        public void Dispose()
        {
        }
    }
}
