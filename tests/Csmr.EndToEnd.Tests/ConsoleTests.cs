using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Harness;
using Deque.AxeCore.Commons;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace Csmr.EndToEnd.Tests;

/// <summary>The console in a real browser, against a real server.</summary>
public sealed class ConsoleTests(ConsoleTests.Surroundings surroundings) : IClassFixture<ConsoleTests.Surroundings>
{
    // Markup, a quote, and a character that turns the text around.
    private const string Hostile = "<img src=x onerror=\"document.title='hit'\">\u202egnp";

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: webshop, version: 12}
        nodes: [n1, n2, n3]
        services:
          store: {machine: kv}
          more: {machine: kv}
          doors: {machine: lock}
          parcels: {machine: queue}
          history: {machine: log}
          places: {machine: registry}
        compose:
          api:
            extend: store
            operations:
              transfer:
                in: {from: string, to: string, amount: {type: long, minimum: 1}}
                steps:
                  - {id: taken, call: store.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
                  - {id: given, call: more.add, with: {key: $in.to, amount: $in.amount}}
                return: {from: $taken.value, to: $given.value}
              wipe-payer:
                in: {}
                steps:
                  - {id: gone, call: more.delete, with: {key: payer}}
          instances:
            add:
              - {from: places, only: [register]}
        expose: [api, doors, parcels, history, instances]
        """;

    private HttpClient Http => surroundings.Server.Http;

    /// <summary>Nothing scrolls sideways, nothing comes from another site, and neither the browser nor the accessibility checker complains.</summary>
    [Theory]
    [InlineData("overview", Traits = ["Long", "system"])]
    [InlineData("composition/transfer", Traits = ["Long", "console"])]
    [InlineData("data/store", Traits = ["Long", "console"])]
    [InlineData("operate", Traits = ["Long", "console"])]
    public async Task Page_AtEachSize_FitsAndIsAccessible(string path)
    {
        await CallAsync("put", new { key = "a-" + new string('k', 200), value = new string('v', 5_000) });
        foreach (var (width, scheme) in new[] { (360, ColorScheme.Dark), (1440, ColorScheme.Light), (2560, ColorScheme.Dark) })
        {
            var complaints = new List<string>();
            var page = await surroundings.OpenAsync($"#/{path}", complaints, width, scheme);
            await Assertions.Expect(page.Locator("h1")).Not.ToContainTextAsync("Reading");
            Assert.Equal(0, await page.EvaluateAsync<int>("document.documentElement.scrollWidth - innerWidth"));
            Assert.Empty(complaints);
            await page.Context.CloseAsync();

            // The checker adds a script of its own, which the page's policy refuses.
            var open = await surroundings.OpenAsync($"#/{path}", [], width, scheme, bypassesPolicy: true);
            await Assertions.Expect(open.Locator("h1")).Not.ToContainTextAsync("Reading");
            var findings = (await open.RunAxe(new AxeRunOptions { ResultTypes = [ResultType.Violations] })).Violations;
            Assert.True(findings.Length == 0, $"{path} at {width}: {string.Join("; ", findings.Select(static finding => $"{finding.Id}: {finding.Nodes[0].Html}"))}");
            await open.Context.CloseAsync();
        }
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Call_OfTwoSteps_ShowsWhatEachHasDone()
    {
        await CallAsync("put", new { key = "payer", value = 10 });
        var page = await surroundings.OpenAsync("#/composition/transfer", []);
        await FillAsync(page, ("from", "payer"), ("to", "payee"), ("amount", "3"));
        await page.ClickAsync("text=Call and change data");
        await Assertions.Expect(page.Locator(".steps li")).ToHaveCountAsync(2);
        await Assertions.Expect(page.Locator(".steps li").Last).ToContainTextAsync(new Regex(@"more, entry \d+, after [\d.]+ ms"));
        await Assertions.Expect(page.Locator(".answer pre").First).ToContainTextAsync("\"from\": 7");

        // The second call takes more than there is: both accounts stay as they are.
        await FillAsync(page, ("amount", "30"));
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator(".answer h2").First).ToHaveTextAsync("Not done");
        Assert.Equal(7, (await CallAsync("get", new { key = "payer" })).GetProperty("result").GetInt32());
        await page.Context.CloseAsync();
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Call_SubmittedAgain_IsDoneOnce_UntilTheUserAsksForAnother()
    {
        await CallAsync("put", new { key = "clicker", value = 10 });
        var page = await surroundings.OpenAsync("#/composition/transfer", []);
        var requests = 0;
        page.Request += (_, request) => requests += request.Method == "POST" ? 1 : 0;
        var answer = Assertions.Expect(page.Locator(".answer"));
        await FillAsync(page, ("from", "clicker"), ("to", "receiver"), ("amount", "1"));

        await page.ClickAsync("text=Call and change data");
        await answer.ToContainTextAsync("\"from\": 9");
        await Browser.ClickAgainAsync(page);
        await page.PressAsync("form input >> nth=0", "Enter");
        await answer.ToContainTextAsync("It was not done again.");
        await answer.ToContainTextAsync("\"from\": 9");

        await page.DblClickAsync("text=Do it once more");
        await answer.ToContainTextAsync("\"from\": 8");
        Assert.Equal(8, (await CallAsync("get", new { key = "clicker" })).GetProperty("result").GetInt32());
        Assert.Equal(3, requests);
        await page.Context.CloseAsync();
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Data_OfUsers_AreShownAsText_AndNothingUnseenIsOverwritten()
    {
        await CallAsync("put", new { key = Hostile, value = Hostile });
        var complaints = new List<string>();
        var page = await surroundings.OpenAsync("#/data/store", complaints);
        await page.FillAsync("input[type=search]", "<img");
        await page.ClickAsync("tbody button >> text=<img");
        await Assertions.Expect(page.Locator(".answer h2")).ToHaveTextAsync(Hostile.Replace("\u202e", "\\u202e", StringComparison.Ordinal));
        Assert.Equal(0, await page.Locator("img[src=x]").CountAsync());

        // Somebody else writes the key before this one is saved.
        await CallAsync("put", new { key = Hostile, value = "newer" });
        await page.FillAsync(".answer textarea", "\"mine\"");
        await page.ClickAsync("button:text-is('Save')");
        await Assertions.Expect(page.Locator(".notice")).ToContainTextAsync("has a newer version");
        Assert.Equal("newer", (await CallAsync("get", new { key = Hostile })).GetProperty("result").GetString());
        Assert.NotEqual("hit", await page.TitleAsync());
        Assert.Empty(complaints);

        await page.ClickAsync("text=Read again");
        await Assertions.Expect(page.Locator("tbody")).ToContainTextAsync("newer");
        await page.ClickAsync("tbody button >> text=<img");
        await page.FillAsync(".answer textarea", "\"mine\"");
        await page.ClickAsync("button:text-is('Save')");
        await Assertions.Expect(page.Locator(".notice")).ToContainTextAsync(new Regex("gnp is saved$"));
        Assert.Equal("mine", (await CallAsync("get", new { key = Hostile })).GetProperty("result").GetString());
        await page.Context.CloseAsync();
    }

    /// <summary>What others write appears by itself. What was typed here stays.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Data_ThatIsFollowed_ShowsWhatOthersWrite()
    {
        await CallAsync("put", new { key = "followed", value = "one" });
        var page = await surroundings.OpenAsync("#/data/store", []);
        await page.FillAsync("input[type=search]", "followed");
        await page.CheckAsync("text=Follow changes");
        await page.ClickAsync("tbody button >> text=followed");
        await Assertions.Expect(page.Locator(".answer textarea")).ToHaveValueAsync("\"one\"");

        await CallAsync("put", new { key = "followed", value = "two" });
        await CallAsync("put", new { key = "followed too", value = "new" });
        await Assertions.Expect(page.Locator("tbody tr.fresh", new() { HasText = "followed too" })).ToBeVisibleAsync();
        await Assertions.Expect(page.Locator(".answer textarea")).ToHaveValueAsync("\"two\"");

        await page.FillAsync(".answer textarea", "\"mine\"");
        await CallAsync("put", new { key = "followed", value = "three" });
        await Assertions.Expect(page.Locator("tbody")).ToContainTextAsync("three");
        Assert.Equal("\"mine\"", await page.InputValueAsync(".answer textarea"));
        await page.Context.CloseAsync();
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task DeadJob_IsPutBackByAClick_AndALockIsReleased()
    {
        await AddDeadJobAsync("mail");
        await AddDeadJobAsync("mail");
        var page = await surroundings.OpenAsync("#/data/parcels", []);
        await page.ClickAsync("tbody button >> text=mail");
        await Assertions.Expect(page.Locator(".jobs tbody tr").First).ToContainTextAsync("The worker gave the job back.");
        await page.ClickAsync("text=Remove … >> nth=0");
        await page.ClickAsync("dialog button.first");
        await Assertions.Expect(page.Locator(".tiles div").Last).ToHaveTextAsync("1 dead");
        await page.PressAsync("button:text-is('Put back')", "Enter");
        await Assertions.Expect(page.Locator(".tiles div").First).ToHaveTextAsync("1 ready");
        await page.ClickAsync("text=All queues");
        await Assertions.Expect(page.Locator(".counts tbody tr")).ToHaveTextAsync(new Regex(@"mail\s*1\s*0"));

        await CallAsync("acquire", new { key = "gate", owner = "anna" });
        await page.GotoAsync(surroundings.Url + "#/data/doors");
        await page.ClickAsync("tbody button >> text=gate");
        await page.ClickAsync("text=Release …");
        await page.Keyboard.PressAsync("Escape");
        Assert.True((await CallAsync("query", new { key = "gate" })).GetProperty("result").GetBoolean());
        await page.ClickAsync("text=Release …");
        await page.ClickAsync("dialog >> text=Release lock");
        await Assertions.Expect(page.Locator(".notice")).ToHaveTextAsync("gate is free");
        Assert.False((await CallAsync("query", new { key = "gate" })).GetProperty("result").GetBoolean());
        await page.Context.CloseAsync();
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Restore_NeedsTheNameOfTheCluster_AndBringsTheStateBack()
    {
        await CallAsync("put", new { key = "restored", value = "before" });
        var page = await surroundings.OpenAsync("#/operate", []);
        await page.ClickAsync("text=Make a checkpoint");
        await page.ClickAsync("text=Restore … >> nth=0");
        await CallAsync("put", new { key = "restored", value = "after" });
        var restore = page.Locator("dialog button.first");
        await page.FillAsync("dialog input", "web");
        await Assertions.Expect(restore).ToBeDisabledAsync();
        await page.FillAsync("dialog input", "webshop");
        await Assertions.Expect(restore).ToBeEnabledAsync();
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator(".notices")).ToContainTextAsync("is restored");

        // The state of before is kept in a checkpoint of its own.
        await Assertions.Expect(page.Locator("tbody >> text=Download")).ToHaveCountAsync(2);
        await WaitForAsync(async () => (await Http.GetFromJsonAsync<JsonElement>(new Uri("/v1/jobs", UriKind.Relative))).GetProperty("jobs").EnumerateArray()
            .Any(static job => job.GetProperty("kind").ValueEquals("restore") && job.GetProperty("state").ValueEquals("done")));
        Assert.Equal("before", (await CallAsync("get", new { key = "restored" })).GetProperty("result").GetString());
        await page.Context.CloseAsync();
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Lock_ShowsTheClientsThatWait()
    {
        await CallAsync("acquire", new { key = "lift", owner = "anna" });
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/acquire") { Content = JsonContent.Create(new { key = "lift", owner = Hostile }) };
        request.Headers.Add("Csmr-Wait-While", "none");
        request.Headers.Add("Csmr-Timeout-Ms", "60000");
        var page = await surroundings.OpenAsync("#/data/doors", []);
        await page.CheckAsync("text=Follow changes");
        await page.ClickAsync("tbody button >> text=lift");
        var waiting = Http.SendAsync(request, TestContext.Current.CancellationToken);
        await Assertions.Expect(page.Locator(".waiters li")).ToContainTextAsync("hit'\">\\u202egnp");

        await CallAsync("release", new { key = "lift", owner = "anna" });
        using var answer = await waiting;
        await Assertions.Expect(page.Locator(".answer")).ToContainTextAsync("No client waits");
        await Assertions.Expect(page.Locator("tbody")).ToContainTextAsync("\\u202egnp");
        await page.Context.CloseAsync();
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Log_ShowsItsNewestEntryFirst_AndTheRegistryItsInstances()
    {
        // The two long entries do not fit one answer.
        foreach (var entry in new[] { new string('a', 600_000), new string('b', 600_000), "newest" })
        {
            await CallAsync("append", new { entry });
        }

        await CallAsync("register", new { key = "search/a", value = "port 8080", leaseSeconds = 600 });
        var page = await surroundings.OpenAsync("#/data/history", []);
        await Assertions.Expect(page.Locator("tbody tr")).ToContainTextAsync(["newest", "bbb", "aaa"]);
        await page.ClickAsync(".tabs >> text=Registry");
        await Assertions.Expect(page.Locator("tbody tr")).ToContainTextAsync(["port 8080"]);
        await page.Context.CloseAsync();
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Keys_AreListedInPages_AndOneIsDeletedOnceIfItsAnswerIsLost()
    {
        await Filling.RunAsync(130, i => CallAsync("put", new { key = $"page/{100 + i}", value = 100 + i }));
        var page = await surroundings.OpenAsync("#/data/store", []);
        await page.FillAsync("input[type=search]", "page/");
        await Assertions.Expect(page.Locator("tbody th").Last).ToHaveTextAsync("page/199");
        await page.ClickAsync("text=Show 100 more");
        await Assertions.Expect(page.Locator("tbody tr")).ToHaveCountAsync(130);

        var lost = 0;
        await page.RouteAsync("**/delete", async route =>
        {
            await route.FetchAsync();
            lost++;
            await route.AbortAsync();
        }, new PageRouteOptions { Times = 1 });
        await page.ClickAsync("tbody button >> text=page/229");
        await page.ClickAsync("text=Delete …");
        await page.ClickAsync("dialog >> text=Delete key");
        await Assertions.Expect(page.Locator(".notice")).ToHaveTextAsync("page/229 is deleted");
        Assert.Equal(1, lost);
        await page.Context.CloseAsync();
    }

    /// <summary>The only operation that calls <c>more.delete</c> would delete another key than the chosen one.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Operation_WithArgumentsOfItsOwn_IsNotOfferedForAKey()
    {
        await CallAsync("put", new { key = "giver", value = 1 });
        await CallAsync("transfer", new { from = "giver", to = "taker", amount = 1 });
        var page = await surroundings.OpenAsync("#/data/more", []);
        await page.ClickAsync("tbody button >> text=taker");
        await Assertions.Expect(page.Locator(".answer pre")).ToHaveTextAsync("1");
        Assert.Equal(0, await page.Locator(".answer button").CountAsync());
        await page.Context.CloseAsync();
    }

    private async Task AddDeadJobAsync(string queue)
    {
        var job = (await CallAsync("enqueue", new { queue, body = "letter" })).GetProperty("result").GetInt64();
        while (await CallAsync("take", new { queue, leaseSeconds = 60 }) is var taken && taken.GetProperty("result").ValueKind != JsonValueKind.Null)
        {
            await CallAsync("abandon", new { queue, job, token = taken.GetProperty("token").GetInt64() });
        }
    }

    private static async Task FillAsync(IPage page, params (string Name, string Text)[] values)
    {
        foreach (var (name, text) in values)
        {
            await page.Locator("label.field", new PageLocatorOptions { Has = page.Locator($"b:text-is(\"{name}\")") }).Locator("input").FillAsync(text);
        }
    }

    private static async Task WaitForAsync(Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!await holds())
        {
            await timer.WaitForNextTickAsync(limit.Token);
        }
    }

    private async Task<JsonElement> CallAsync(string operation, object arguments)
    {
        using var answer = await Http.PostAsJsonAsync(new Uri($"/v1/{operation}", UriKind.Relative), arguments);
        var body = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{operation}: {body}");
        return JsonElement.Parse(body);
    }

    /// <summary>One server and one browser for all these tests.</summary>
    public sealed class Surroundings : IAsyncLifetime
    {
        private readonly TemporaryDirectory _data = new();
        private readonly Browser _browser = new();

        internal ServerProcess Server { get; private set; } = null!;

        internal string Url => new Uri(Server.Http.BaseAddress!, "/console/").ToString();

        public async ValueTask InitializeAsync()
        {
            var manifest = Path.Combine(_data.Path, "webshop.yaml");
            await File.WriteAllTextAsync(manifest, Manifest);
            Server = await ServerProcess.StartReadyAsync("--manifest", manifest, "--data", _data.Sub("d"));
        }

        public async ValueTask DisposeAsync()
        {
            await _browser.DisposeAsync();
            await Server.DisposeAsync();
            _data.Dispose();
        }

        internal Task<IPage> OpenAsync(string page, List<string> complaints, int width = 1440, ColorScheme scheme = ColorScheme.Light, bool bypassesPolicy = false) =>
            _browser.OpenAsync(new Uri(Url + page), complaints, width, scheme, bypassesPolicy);
    }
}
