using System.Text.Json;
using System.Threading.Channels;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Entities;
using Csmr.UserCode.Checks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities.Values;

/// <summary>What leaves an entity means the same at the other side: results, jobs, nulls and keys.</summary>
public sealed class ValueTests
{
    private const string Whole = "anna 40 VeryHigh office True";

    private readonly FakeTimeProvider _clock = new();
    private readonly InMemoryCluster _cluster;
    private readonly IPatientCalls _patients;

    public ValueTests()
    {
        _cluster = InMemoryCluster.FromEntities([typeof(Patient)], _clock);
        _patients = _cluster.Service<IPatientCalls>();
    }

    [Fact]
    public async Task Result_WithPrivateMembers_ArrivesWhole()
    {
        await AdmitAsync("anna");
        await _patients.NoteAsync("anna", "nuts");

        var patient = await _patients.GetAsync("anna");

        Assert.Equal(("nuts", 1), (Assert.Single(patient.Allergies), patient.Nights[new WardId(3)]));
        Assert.Equal(Whole, $"{await _patients.BillAsync("anna")}");
        Assert.Equal(6, await _patients.CountNightsAsync("anna", new() { [new DoctorId("anna")] = 5 }));
    }

    [Fact]
    public async Task Result_ThatComputesWithAHiddenField_IsRefusedBeforeTheCall_AndStaysForOtherClients()
    {
        await AdmitAsync("anna");

        var refused = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => _patients.EstimateAsync("anna"));

        Assert.Contains("Quote.Total depends on _lines, which is not in its JSON", refused.Message, StringComparison.Ordinal);
        Assert.Equal("""{"total":2}""", (await _cluster.InvokeAsync("estimate", new { key = "anna" })).Result.GetRawText());
        Assert.Contains(
            "Patient.Estimate returns", Assert.Single(BuildAdvice.ListHiddenData(UserCode.MachineAssemblies.GetEntity(typeof(Patient)))));
    }

    [Fact]
    public async Task Jobs_OfAnEntityAndOfAClient_ArriveWhole_AndEndAlthoughAMethodIsNamedComplete()
    {
        var seen = Channel.CreateUnbounded<string>();
        await using var program = new ServiceCollection().AddLogging().AddSingleton<ICsmrCaller>(_cluster).AddSingleton(seen)
            .AddCsmrWorker<Payout, Noting<Payout>>(Payout.Queue).AddCsmrWorker<Notice, Noting<Notice>>("notices").BuildServiceProvider();
        var workers = program.GetServices<IHostedService>().ToList();
        await Task.WhenAll(workers.Select(static worker => worker.StartAsync(CancellationToken.None)));
        var jobs = _cluster.Service<IJobQueue>();
        await AdmitAsync("anna");

        await _patients.BillAsync("anna");
        await jobs.EnqueueAsync(Payout.Queue, new Payout("anna", 40));
        await jobs.EnqueueAsync("payouts", new Payout("anna", 40));
        await _patients.CompleteAsync("anna");

        var handled = await seen.Reader.ReadAllAsync().Take(4).ToListAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        await Task.WhenAll(workers.Select(static worker => worker.StopAsync(CancellationToken.None)));
        Assert.Equal([$"{new Letter("anna", "Ward 3")}", Whole, Whole, Whole], handled.Order(StringComparer.Ordinal));
        _clock.Advance(TimeSpan.FromHours(1));
        Assert.Null(await jobs.TakeAsync("payouts") ?? await jobs.TakeAsync("notices"));
    }

    [Fact]
    public void Worker_OfATypeWithHiddenData_DoesNotStart()
    {
        using var program = new ServiceCollection().AddLogging().AddSingleton<ICsmrCaller>(_cluster)
            .AddCsmrWorker<Quote, Noting<Quote>>("quotes").BuildServiceProvider();

        Assert.Contains("Quote.Total", Assert.Throws<InvalidOperationException>(() => program.GetServices<IHostedService>()).Message);
    }

    [Theory]
    [InlineData("""{"recipient": "anna"}""", "The JSON has 'recipient', which Notice does not know, and lacks 'to'.")]
    [InlineData("""{"$type": "letter", "to": "anna", "road": "A"}""", "has 'road', which Letter does not know, and lacks 'street'.")]
    [InlineData("""{"to": "anna", "more": 1}""", null)]
    [InlineData("""{"recipient": null, "traceparent": "x"}""", null)]
    public void Job_WithARenamedMember_IsRefusedByItsReader(string json, string? reason)
    {
        var failure = Record.Exception(() => JobFormat.Read<Notice>(JsonElement.Parse(json), _cluster.SerializerOptions));

        Assert.Equal(reason is null, failure is null);
        Assert.Contains(reason ?? "", failure?.Message ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Null_ThatIsGiven_IsAValue_AndOnlyAMissingArgumentTakesTheDefault()
    {
        await AdmitAsync("anna");
        var wards = _cluster.Service<IWardsCalls>();

        Assert.Equal((1, null), (await _patients.LimitAsync("anna"), await _patients.LimitAsync("anna", null)));
        Assert.Equal(5, await _patients.LimitAsync("anna", 5));
        Assert.Equal(("Dr 1", " 1"), (await _patients.GreetAsync("anna"), await _patients.GreetAsync("anna", null)));
        Assert.Equal((2, null), (await wards.ReferAsync("anna", "ben"), await wards.ReferAsync("anna", "ben", null)));
        Assert.Null((await _cluster.InvokeAsync("limit", new { key = "anna", visitsMax = (int?)null })).ResultAs<int?>());
        var transaction = _cluster.NewTransaction().Call("one", "limit", new { key = "anna", visitsMax = (int?)null });
        Assert.Contains("cannot pass null", (await Assert.ThrowsAsync<CsmrInvalidCallException>(() => transaction.RunAsync())).Message);
    }

    [Fact]
    public async Task Null_ForAnInterfaceOfAPerson_IsSent()
    {
        await AdmitAsync("anna");
        var written = _cluster.Service<IWritten>();

        Assert.Null(await written.LimitAsync("anna", null));
        Assert.Equal(1, await written.CountPatientByWardAsync(new WardId(3), 1));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => written.CountPatientByWardAsync(new WardId(3), null));
    }

    [Fact]
    public async Task Null_OfALaterCallAndOfAMessage_IsAValue()
    {
        await AdmitAsync("anna");
        await AdmitAsync("ben");

        await _patients.LimitSoonAsync("anna", "ben");
        _clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal((null, null), ((await _patients.GetAsync("anna")).VisitsMax, (await _patients.GetAsync("ben")).VisitsMax));
    }

    [Fact]
    public async Task Search_ForNull_DoesNotWiden_UnlessTheIndexAsksForIt()
    {
        await _patients.AdmitAsync("anna", new WardId(10), new DoctorId("who"));
        await _patients.AdmitAsync("ben", new WardId(9));
        DoctorId? unknown = null;

        Assert.Equal("ben", Assert.Single((await _patients.FindByDoctorAsync(unknown)).Items).Key);
        Assert.Equal(new DoctorId("who"), Assert.Single((await _patients.FindByDoctorAsync(new DoctorId("who"))).Items).Value.Doctor);
        Assert.Equal((2, 1), (await _patients.CountByDoctorAsync(), await _patients.CountByWardAsync(new WardId(9), from: 1)));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => _patients.FindByDoctorAsync(from: unknown!));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(
            () => _cluster.InvokeAsync("count-patient-by-ward", new { ward = new WardId(9), visits = (int?)null }));
        Assert.Equal(2, await _patients.CountByWideAsync(visits: null));
    }

    [Fact]
    public async Task UnknownKey_IsRefused_UnlessTheCallCreates()
    {
        var wards = _cluster.Service<IWardsCalls>();
        Func<Task>[] calls =
            [() => _patients.NoteAsync("eve", "nuts"), () => _patients.GetAsync("eve"), () => wards.ReferAsync("eve", "eve")];
        foreach (var call in calls)
        {
            var refused = await Assert.ThrowsAsync<CsmrRefusedException>(call);
            Assert.Equal(CreatesAttribute.NotFound, refused.Code);
            Assert.Contains("There is no patient 'eve'.", refused.Message, StringComparison.Ordinal);
        }

        await AdmitAsync("anna");
        await wards.ReferAsync("anna", "eve");
        Assert.Equal(0, (await _patients.GetAsync("eve")).Visits);
    }

    [Fact]
    public async Task LateMessage_BringsNoDeletedEntityBack_AndARenamedMethodKeepsItsOperation()
    {
        await AdmitAsync("anna");
        await AdmitAsync("ben");

        await _patients.DischargeAsync("anna", isQuiet: true);
        await _cluster.InvokeAsync("forget", new { key = "ben", silent = false });
        _clock.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(0, await _patients.CountByDoctorAsync());
    }

    [Theory]
    [InlineData("[Read, Creates] public int Get() => 1;", "E.Get has [Read], so it creates nothing")]
    [InlineData("public void Put([Creates] int n) { }", "E.Put has [Creates] at a parameter")]
    [InlineData("public void A() { } [StoredName(\"B\")] void C() { } void B() { }", "Two methods of E would be stored as 'B'")]
    public void Attribute_AtAWrongPlace_IsRefusedWithItsAdvice(string members, string flaw)
    {
        using var folder = new BuildFolder();
        var build = UserCode.Builds.Build.LoadToCompare(
            folder.Compile("E", $"using Csmr.Entities; [Creates, Entity] public class E {{ {members} }}"));

        Assert.Contains(
            flaw, Assert.Throws<MachineCatalogException>(() => UserCode.MachineAssemblies.GetEntity(build.GetType("E")!)).Message);
    }

    public interface IWritten
    {
        Task<int?> LimitAsync(string key, int? visitsMax);

        Task<long> CountPatientByWardAsync(WardId ward, int? visits);
    }

    private Task AdmitAsync(string key) => _patients.AdmitAsync(key, new WardId(3));

    private sealed class Noting<T>(Channel<string> seen) : IJobHandler<T>
    {
        public Task HandleAsync(CsmrJob<T> job, CancellationToken cancellationToken) =>
            seen.Writer.WriteAsync($"{job.Body}", cancellationToken).AsTask();
    }
}
