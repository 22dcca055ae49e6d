using System.Globalization;
using Csmr.EntityFrameworkCore;
using Csmr.Harness;
using Csmr.TestKit.Simulation;
using Microsoft.EntityFrameworkCore;

namespace Csmr.Unit.Tests.Projections;

/// <summary>One PostgreSQL for a class of tests. Each test gets a database of its own.</summary>
public sealed class SharedPostgres : IAsyncDisposable
{
    private PostgresServer? _server;
    private int _databases;

    public async ValueTask DisposeAsync() => await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);

    internal async Task<TableSettings> OpenAsync(Action<ModelBuilder> build)
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        _server ??= await PostgresServer.StartAsync();
        var connection = $"{_server.ConnectionString};Database=d{++_databases};Connection Idle Lifetime=10";
        return new TableSettings(use => use.UseNpgsql(connection), build);
    }
}

/// <summary>PJ2, PJ3 and PJ5 with the real driver: each row is equal to its entity, or is named with its cause.</summary>
[Trait("Long", "silos")]
public sealed class PostgresProjectionTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const int Models = 8;

    private static readonly long FirstSeed =
        long.Parse(Environment.GetEnvironmentVariable("TEST_SEED") ?? "1", CultureInfo.InvariantCulture);

    [Fact]
    public async Task Rows_OfDrawnModels_AreEqualToTheirEntities_OrNamed()
    {
        for (var seed = FirstSeed; seed < FirstSeed + Models; seed++)
        {
            var random = new SimulationRandom((ulong)seed);
            var model = DrawnModel.Draw(random);
            var fault = await RunAsync(random, model);
            Assert.True(fault is null, $"TEST_SEED={seed}, {model}, {fault}");
        }
    }

    [Theory]
    [InlineData("""NEW."Stage" = OLD."Stage";""", "differs, and has not failed")]
    [InlineData("""DELETE FROM "DrawnNote" WHERE "Id" = OLD."Id";""", "is gone")]
    [InlineData("RAISE EXCEPTION ''planted'';", "has failed without a cause")]
    public async Task DrawnRun_FindsAPlantedDefect_OfUpdates(string defect, string fault)
    {
        var model = new DrawnModel(Storing.Nowhere, Storing.Nowhere, Storing.Nowhere, Storing.Nowhere, false, false, false, false);

        var found = await RunAsync(
            new SimulationRandom(1),
            model,
            $"CREATE FUNCTION defect() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN {defect} RETURN NEW; END'",
            """CREATE TRIGGER defect BEFORE UPDATE ON "DrawnRow" FOR EACH ROW EXECUTE FUNCTION defect()""");

        Assert.Contains(fault, found, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Row_ThatTheDriverRefuses_FailsAlone_WithTheFirstCause()
    {
        var settings = await postgres.OpenAsync(static model => model.AddCsmrProjection<TimeRow>());
        await settings.CreateAsync();
        using var table = new PagedTable<TimeRow>(settings);
        var good = new TimeRow("good", new DateTimeOffset(2026, 3, 1, 10, 0, 0, TimeSpan.FromHours(1)), DateTime.UnixEpoch);
        var local = new TimeRow("local", good.At, new DateTime(2026, 3, 1, 10, 0, 0, DateTimeKind.Unspecified));

        await table.ChangeAsync(("local", local), ("good", good), ("a\0", good with { Id = "a\0" }), ("b\0", null));

        Assert.Equal([good], await settings.ReadAsync<TimeRow>());
        Assert.Equal(["a\0", "local"], table.Failures.Keys.Order(StringComparer.Ordinal));
        Assert.Contains("Kind=Unspecified", table.Failures["local"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PERFORM pg_sleep(60);", "Command Timeout=1", "Timeout")]
    [InlineData("PERFORM pg_cancel_backend(pg_backend_pid()); PERFORM pg_sleep(60);", "", "57014")]
    [InlineData("PERFORM pg_terminate_backend(pg_backend_pid());", "", "57P01")]
    [InlineData("RAISE lock_not_available;", "", "55P03")]
    [InlineData("PERFORM missing;", "", "42703")]
    public async Task Failure_OfTheDatabase_BlamesNoRow(string failure, string options, string reason)
    {
        var patient = await postgres.OpenAsync(static model => model.AddCsmrProjection<TimeRow>());
        await patient.CreateAsync(
            $"CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN {failure} RETURN NEW; END'",
            """CREATE TRIGGER fail BEFORE INSERT ON "TimeRow" FOR EACH ROW EXECUTE FUNCTION fail()""");
        await using var db = patient.Open();
        var connection = $"{db.Database.GetConnectionString()};{options}";
        using var table = new PagedTable<TimeRow>(patient with { Use = use => use.UseNpgsql(connection) });

        var cause = await Assert.ThrowsAnyAsync<Exception>(() => table.ChangeAsync(("a", new TimeRow("a", default, DateTime.UnixEpoch))));

        Assert.Contains(reason, cause.GetBaseException().Message, StringComparison.Ordinal);
        Assert.Equal("{}", Assert.Single(await patient.ReadAsync<ProjectionState>()).Failures);
    }

    [Fact]
    public async Task Failures_InAContextThatLimitsAllTexts_AreStored()
    {
        var settings = await postgres.OpenAsync(static model => model.AddCsmrProjection<SlipRow>()) with
        {
            Conventions = static all => all.Properties<string>().HaveMaxLength(256),
        };
        await settings.CreateAsync();
        using var table = new PagedTable<SlipRow>(settings);
        var rows = Enumerable.Range(250, 20).Select(static chars => new SlipRow($"{chars}", new string('x', chars), 0));

        await table.ChangeAsync([.. rows.Select(static row => (row.Id, (SlipRow?)row))]);

        Assert.Equal(7, (await settings.ReadAsync<SlipRow>()).Count);
        Assert.Equal(13, table.Failures.Count);
    }

    [Fact]
    public async Task Rows_WithForeignKeys_StayEqual() => await ReferenceChecks.RunAsync(await postgres.OpenAsync(ReferenceChecks.Build));

    private async Task<string?> RunAsync(SimulationRandom random, DrawnModel model, params string[] defects)
    {
        var settings = await postgres.OpenAsync(model.Build);
        await settings.CreateAsync([.. DrawnModel.Statements, .. defects]);
        using var run = new DrawnRun(random, model, settings);
        return await run.RunAsync();
    }

    internal sealed record TimeRow(string Id, DateTimeOffset At, DateTime Due);
}
