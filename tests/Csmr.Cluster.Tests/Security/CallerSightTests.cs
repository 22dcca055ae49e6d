using System.Net;
using System.Text.Json;
using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Cluster.Tests.Calls;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Compiling;
using Csmr.Gateway.Hosting;
using Csmr.Services;
using Csmr.UserCode;

namespace Csmr.Cluster.Tests.Security;

/// <summary>A caller learns no more than its own calls could tell it: from steps, errors, transactions, streams and descriptions.</summary>
public sealed class CallerSightTests(CallerSightTests.Served served) : IClassFixture<CallerSightTests.Served>
{
    private const string Secret = "7391846";
    private const string Login = """{"user": "anna"}""";

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: sight}
        services:
          pins: {machine: kv}
          notes: {machine: kv}
          tanks: {machine: tank}
          visits: {machine: counter}
          main: {machine: kv}
          world: {machine: kv}
          early: {machine: kv}
          late: {machine: kv}
        compose:
          store: {partition: {by: {get: key}, prefixes: [{prefix: public/, service: main}], default: world}}
          halves: {partition: {by: {get: key, put: key}, ranges: [{to: n, service: early}, {from: n, service: late}]}}
          narrow:
            extend: pins
            operations:
              get: {in: {key: {type: string, bytesMax: 3}}, steps: [{call: pins.get}]}
          doors:
            extend: visits
            operations:
              login:
                in: {user: string}
                steps:
                  - {id: stored, call: pins.get, with: {key: $in.user}}
                  - {id: known, call: notes.put, with: {key: seen, value: $stored.value}, when: {equals: [$stored.value, 7391846]}}
                  - {id: motto, call: notes.get, with: {key: motto}}
                return: false
              spend:
                in: {user: string}
                steps: [{id: taken, call: pins.add, with: {key: $in.user, amount: 0, maximum: 0}}]
                return: true
              take: {steps: [{call: pins.add, with: {key: anna, amount: 0, maximum: 0}}]}
              take-as: {steps: [{call: pins.add, with: {key: anna, amount: 0, maximum: 0}, refuseAs: no-money}]}
              try-take: {steps: [{call: pins.add, with: {key: anna, amount: 0, maximum: 0}, onRefusal: continue}]}
              guess:
                in: {code: long}
                steps: [{id: motto, call: notes.get, with: {key: motto}, require: {equals: [$in.code, 7391846]}}]
              try-guess:
                in: {code: long}
                steps: [{id: motto, call: notes.get, with: {key: motto}, when: {equals: [$in.code, 7391846]}}]
              peek:
                steps:
                  - {id: narrowed, call: pins.get, with: {key: anna}}
                  - {id: direct, call: main.get, with: {key: pin/anna}}
                  - {id: routed, call: store.get, with: {key: public/motto}}
                return: false
        expose: [doors, pins, notes, tanks, pumps, store, main, world, narrow, halves]
        changes: [tanks, store, narrow, halves]
        """;

    [CsmrClass("tank")]
    public interface ITank
    {
        Task<int> AddAsync(string key, int litres);

        /// <summary>A store has an operation that would fit.</summary>
        Task DeleteAsync(string key);
    }

    public interface ITanks
    {
        Task<int> AddAsync(string key, int litres);
    }

    [Theory]
    [InlineData("doors", "hidden hidden hidden")]
    [InlineData("noting", "hidden hidden done")]
    [InlineData("reading", "done done done")]
    [InlineData("admin", "done done done")]
    public async Task ExplainedCall_ShowsTheStepsThatTheCallerMayCall_UnlessTheyTakeFromAHiddenOne(string role, string states)
    {
        var (status, text) = await served.SendAsync(role, "/v1/login?explain=true", Login);

        Assert.True(status == HttpStatusCode.OK, text);
        var steps = JsonElement.Parse(text).GetProperty("steps").EnumerateArray().ToArray();
        Assert.Equal(states, string.Join(' ', steps.Select(static step => step.GetProperty("state"))));
        Assert.All(steps, static step => Assert.Equal($"{step.GetProperty("state")}" == "done", step.TryGetProperty("answer", out _)));
        Assert.Equal(states.StartsWith("done", StringComparison.Ordinal), text.Contains(Secret, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Login_OfAKnownAndAnUnknownUser_LooksTheSame()
    {
        async Task<string> AskAsync(string user)
        {
            var (_, text) = await served.SendAsync("doors", "/v1/login?explain=true", $$"""{"user": "{{user}}"}""");
            return JsonElement.Parse(text).GetProperty("steps")[1].GetRawText();
        }

        Assert.Equal(await AskAsync("anna"), await AskAsync("nobody"));
    }

    [Theory]
    [InlineData("/v1/spend", """{"user": "anna"}""")]
    [InlineData("/v1/spend?explain=true", """{"user": "anna"}""")]
    [InlineData("/v1/take", "{}")]
    [InlineData("/v1/take-as", "{}")]
    [InlineData("/v1/transactions?explain=true", """{"steps": [{"id": "a", "call": "spend", "with": {"user": "anna"}}]}""")]
    public async Task Refusal_OfAHiddenStep_HasItsCode_ButNotItsText(string path, string body)
    {
        var (status, text) = await served.SendAsync("doors", path, body);
        var (_, whole) = await served.SendAsync("admin", path, body);

        Assert.True(status == HttpStatusCode.Conflict, text);
        Assert.Equal($"{JsonElement.Parse(whole).GetProperty("code")}", $"{JsonElement.Parse(text).GetProperty("code")}");
        Assert.Contains(Secret, whole, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/try-take?explain=true", "{}")]
    [InlineData("/v1/guess?explain=true", """{"code": 1}""")]
    [InlineData("/v1/try-guess?explain=true", """{"code": 1}""")]
    [InlineData("/v1/transactions", """{"steps": [{"call": "guess", "with": {"code": 1}}]}""")]
    public async Task OnlyStep_ShowsNoState_AndNoConstantOfTheManifest(string path, string body)
    {
        var (status, text) = await served.SendAsync("noting", path, body);
        var whole = await served.SendAsync("admin", path, body);

        Assert.Equal(whole.Status, status);
        Assert.Contains(Secret, whole.Text, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("partial", "hidden hidden done")]
    [InlineData("parts", "done done done")]
    public async Task Step_IsShown_OnlyIfTheCallerReachesAllItsKeys(string role, string states)
    {
        var (_, text) = await served.SendAsync(role, "/v1/peek?explain=true", "{}");

        var steps = JsonElement.Parse(text).GetProperty("steps").EnumerateArray();
        Assert.Equal(states, string.Join(' ', steps.Select(static step => step.GetProperty("state"))));
    }

    [Fact]
    public async Task Transaction_ShowsTheCallersOwnStep_AlsoOfANarrowOperation()
    {
        const string Body = """{"steps": [{"call": "narrow.get", "with": {"key": "a"}}]}""";

        var (_, text) = await served.SendAsync("partial", "/v1/transactions?explain=true", Body);

        Assert.Equal("done", JsonElement.Parse(text).GetProperty("steps")[0].GetProperty("state").GetString());
    }

    [Theory]
    [InlineData("partial", "store", "call main.get")]
    [InlineData("partial", "narrow", "call pins.get")]
    [InlineData("partial", "halves", null)]
    [InlineData("parts", "store", null)]
    [InlineData("parts", "narrow", null)]
    [InlineData("admin", "store", null)]
    public async Task Stream_IsOnlyForACallerThatReachesAllItsKeys(string role, string store, string? needed)
    {
        var (status, text) = await served.SendAsync(role, "/v1/changes", $$"""{"store": "{{store}}"}""");

        Assert.True(status == (needed is null ? HttpStatusCode.OK : HttpStatusCode.Forbidden), text);
        Assert.Contains(needed ?? "synced", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transaction_WithAnUnmetCondition_ShowsNoInnerStep()
    {
        var body = $$$"""{"steps": [{"id": "a", "call": "login", "with": {{{Login}}}, "require": {"equals": ["$a.result", true]}}]}""";

        var (status, text) = await served.SendAsync("doors", "/v1/transactions?explain=true", body);

        Assert.True(status == HttpStatusCode.Conflict, text);
        Assert.DoesNotContain(Secret, text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/pump", """{"from": "a", "to": ["b", "c"], "litres": 100}""")]
    [InlineData("/v1/transactions", """{"steps": [{"id": "a", "call": "pump", "with": {"from": "a", "to": ["b", "c"], "litres": 99}}]}""")]
    [InlineData("/v1/services/tanks/add", """{"key": "a", "litres": -1000}""")]
    public async Task Refusal_OfACalledMethod_KeepsItsText(string path, string body) =>
        Assert.Contains("The tank is empty.", (await served.SendAsync("tanks", path, body)).Text, StringComparison.Ordinal);

    [Theory]
    [InlineData("/v1/read-tank", """{"key": "a"}""")]
    [InlineData("/v1/read-tank--many", """{"keys": ["a"]}""")]
    [InlineData("/v1/list-tank", "{}")]
    [InlineData("/v1/changes", """{"store": "tanks"}""")]
    [InlineData("/v1/transactions", """{"steps": [{"id": "a", "call": "read-tank", "with": {"key": "a"}}]}""")]
    public async Task WholeStates_AreGrantedByTheNamesOfTheirReads_AndByNoWildcard(string path, string body)
    {
        Assert.Equal(HttpStatusCode.Forbidden, (await served.SendAsync("tanks", path, body)).Status);
        Assert.Equal(HttpStatusCode.OK, (await served.SendAsync("reading", path, body)).Status);
    }

    [Theory]
    [InlineData("/v1/operations")]
    [InlineData("/openapi/v1.json")]
    [InlineData("/v1/list-tanq", "{}")]
    [InlineData("/v1/transactions", """{"steps": [{"call": "list-tanq"}]}""")]
    public async Task Descriptions_NameOnlyWhatTheCallerMayCall(string path, string? body = null)
    {
        Assert.Contains("list-tank", (await served.SendAsync("admin", path, body)).Text, StringComparison.Ordinal);
        Assert.DoesNotContain("list-tank", (await served.SendAsync("doors", path, body)).Text, StringComparison.Ordinal);
        Assert.Contains("list-tank", (await served.SendAsync("reading", path, body)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/changes", "{}")]
    [InlineData("/v1/changes", """{"store": "other"}""")]
    [InlineData("/v1/changes?store=other", null)]
    [InlineData("/v1/transactions", """{"steps": [{"call": "get"}]}""")]
    public async Task Error_NamesOnlyTheCallersServices(string path, string? body)
    {
        var (status, text) = await served.SendAsync("doors", path, body);

        Assert.True(status == HttpStatusCode.BadRequest, text);
        Assert.DoesNotContain("halves", text, StringComparison.Ordinal);
        Assert.Contains("halves", (await served.SendAsync("partial", path, body)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replicas_OfAnotherOperation_AreNotShown()
    {
        Assert.Equal(HttpStatusCode.OK, (await served.SendAsync("doors", "/v1/operations/login/replicas")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await served.SendAsync("doors", "/v1/operations/list-tank/replicas")).Status);
    }

    [Fact]
    public async Task TypedClient_WithAPartialList_CallsWhatItMay_AndIsForbiddenTheRest()
    {
        await using var allowed = served.Connect("tanks");
        await using var other = served.Connect("doors");

        Assert.Equal(101, await allowed.Service<ITanks>("tanks").AddAsync("typed", 1));
        var refusal = await Assert.ThrowsAnyAsync<CsmrException>(() => other.Service<ITanks>("tanks").AddAsync("typed", 1));
        Assert.Equal("forbidden", refusal.Code);
    }

    [Fact]
    public async Task InterfaceOfAClass_WithAPartialList_FindsItsOwnService_AndNoOther()
    {
        await using var allowed = served.Connect("mixed");
        await using var other = served.Connect("noting");

        Assert.Equal(101, await allowed.Service<ITank>().AddAsync("own", 1));
        var refusal = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => other.Service<ITank>().DeleteAsync("own"));
        Assert.Contains("may not call it in a service of 'tank'", refusal.Message, StringComparison.Ordinal);
    }

    public sealed class Served : IAsyncLifetime
    {
        private static readonly (string Name, string Rights)[] Roles =
        [
            ("doors", "call: [doors.*]"),
            ("noting", "call: [doors.*, notes.*]"),
            ("reading", "call: [doors.*, notes.*, pins.get, tanks.read-tank, tanks.list-tank]"),
            ("tanks", "call: [tanks.*, pumps.*]"),
            ("mixed", "call: [tanks.*, notes.*]"),
            ("partial", "call: [doors.*, store.get, narrow.get, halves.get]"),
            ("parts", "call: [doors.*, store.get, main.get, world.get, narrow.get, pins.get]"),
            ("admin", "call: [doors.*, pins.put, store.get], administer: ['*']"),
        ];

        private readonly AccessFiles _files = new();
        private readonly Dictionary<string, string> _keys = Roles.ToDictionary(static role => role.Name, static _ => AccessFiles.NewKey());
        private SiloCluster _cluster = null!;
        private RestHost _rest = null!;

        public async ValueTask InitializeAsync()
        {
            var principals = _keys.Select(static one =>
                $"{one.Key}: {{roles: [{one.Key}], keys: [{{sha256: {AccessFiles.HashOf(one.Value)}}}]}}");
            _files.Write($$"""
                apiVersion: csmr/v1
                kind: Access
                roles: { {{string.Join(", ", Roles.Select(static role => $"{role.Name}: {{{role.Rights}}}"))}} }
                principals: { {{string.Join(", ", principals)}} }
                """);
            var source = ManifestSources.FromText("sight", Manifest, static () => [typeof(Tank).Assembly]);
            var compiled = ManifestCompiler.Compile(source, ShippedMachines.Catalog);
            Assert.True(compiled.Plan is not null, string.Join('\n', compiled.Findings));
            _cluster = await SiloCluster.StartAsync(compiled.Plan);
            _rest = new RestHost { Plan = _cluster.Plan, Cluster = _cluster, Options = new RestOptions { AccessFile = _files.Path } };
            await _rest.InitializeAsync();
            var (status, text) = await SendAsync("admin", "/v1/services/pins/put", $$"""{"key": "anna", "value": {{Secret}}}""");
            Assert.True(status == HttpStatusCode.OK, text);
        }

        public async ValueTask DisposeAsync()
        {
            await _rest.DisposeAsync();
            await _cluster.DisposeAsync();
            _files.Dispose();
        }

        internal CsmrRestClient Connect(string role) =>
            new(new CsmrRestClientOptions { Address = $"{_rest.Http.BaseAddress}", ApiKey = _keys[role] });

        internal async Task<(HttpStatusCode Status, string Text)> SendAsync(string role, string path, string? body = null)
        {
            using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, path);
            request.Content = body is null ? null : Bodies.Json(body);
            request.Headers.Add("Authorization", $"Bearer {_keys[role]}");
            using var answer = await _rest.Http.SendAsync(request);
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
    }
}
