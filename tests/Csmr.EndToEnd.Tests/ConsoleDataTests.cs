using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Harness;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

/// <summary>The page Data shows what is stored, and changes only what the user has seen.</summary>
[Collection(ConsoleServer.Name)]
[Trait("Long", "console")]
public sealed class ConsoleDataTests(ConsoleServer server)
{
    private const string Save = "button:text-is('Save')";

    [Fact]
    public async Task Save_KeepsTheTimeToLive_AndTheOrderOfMembers()
    {
        const string Value = """{"name":"a","100":1.0,"20":{"2":2,"1":9007199254740993}}""";
        await server.CallAsync("put", new { key = "expiring", value = JsonElement.Parse(Value), ttlSeconds = 3 * 86_400 });
        var before = await ReadEndAsync();
        var page = await ChooseAsync("expiring");
        await Expect(page.Locator("dt:text-is('Expires') + dd")).ToContainTextAsync(new Regex(@"^\d+ \w+ \d{4}, \d\d:"));
        await page.ClickAsync(Save);
        await Expect(page.Locator(".notice")).ToHaveTextAsync("expiring is saved");

        Assert.Equal(Value, (await server.GetAsync("expiring")).Replace(" ", "", StringComparison.Ordinal));
        Assert.InRange(await ReadEndAsync(), before - 3_000, before + 30_000);

        async Task<long> ReadEndAsync() => (await server.CallAsync("expiry", new { key = "expiring" })).GetProperty("expiresAtMs").GetInt64();
    }

    [Fact]
    public async Task Conflict_ShowsBothValues_AndTheNextSaveWorks()
    {
        await server.CallAsync("put", new { key = "contested", value = "old" });
        await server.CallAsync("put", new { key = "contested too", value = "other" });
        var page = await ChooseAsync("contested");
        await page.FillAsync("textarea", "\"mine\"");
        await server.CallAsync("put", new { key = "contested", value = "theirs" });
        await page.ClickAsync(Save);
        await Expect(page.Locator(".conflict pre")).ToHaveTextAsync("\"theirs\"");
        Assert.Equal("\"theirs\"", await server.GetAsync("contested"));

        await page.ClickAsync("tbody button >> text=contested too");
        await Expect(page.Locator("dialog h2")).ToHaveTextAsync("Discard your changes to contested?");
        await page.Keyboard.PressAsync("Escape");
        await page.ClickAsync(Save);
        await Expect(page.Locator(".notice")).ToHaveTextAsync("contested is saved");
        Assert.Equal("\"mine\"", await server.GetAsync("contested"));

        await page.FillAsync("textarea", "\"again\"");
        await server.CallAsync("delete", new { key = "contested" });
        await page.ClickAsync(Save);
        await Expect(page.Locator(".notice")).ToContainTextAsync("contested does not exist any more");
        await page.ClickAsync(Save);
        await Expect(page.Locator(".notice")).ToHaveTextAsync("contested is saved");
        Assert.Equal("\"again\"", await server.GetAsync("contested"));
    }

    [Fact]
    public async Task Delete_OfAValueThatWasNotSeen_IsRefused()
    {
        await server.CallAsync("put", new { key = "doomed", value = "old" });
        var page = await ChooseAsync("doomed");
        await page.ClickAsync("text=Delete …");
        await server.CallAsync("put", new { key = "doomed", value = "new" });
        await page.ClickAsync("dialog >> text=Delete key");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("doomed has a newer version. Nothing is deleted.");
        await Expect(page.Locator("textarea")).ToHaveValueAsync("\"new\"");
        Assert.Equal("\"new\"", await server.GetAsync("doomed"));
    }

    [Fact]
    public async Task LongList_HasOneStopOfTab_AndItsEditorStaysInView()
    {
        await server.CallAsync("put-many", new { items = Enumerable.Range(100, 230).Select(static number => new { key = $"row/{number}", value = number }) });
        var page = await server.OpenAsync("#/data/store");
        await page.FillAsync("input[type=search]", "row/");
        await Expect(page.Locator("tbody th").Last).ToHaveTextAsync("row/199");
        await page.ClickAsync("tbody button >> text=row/160");
        await Expect(page.Locator("textarea")).ToBeInViewportAsync(new() { Ratio = 1 });
        await Expect(page.Locator("tr[aria-selected=true]")).ToBeInViewportAsync();
        foreach (var key in new[] { "ArrowDown", "ArrowDown", "ArrowUp", "Enter" })
        {
            await page.Keyboard.PressAsync(key);
        }

        await Expect(page.Locator("textarea")).ToHaveValueAsync("161");
        await page.Keyboard.PressAsync("Tab");
        await page.Keyboard.PressAsync("Tab");
        await Expect(page.Locator("textarea")).ToBeFocusedAsync();

        await page.DblClickAsync("text=Show 100 more");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(Enumerable.Range(100, 200).Select(static number => $"row/{number}"));

        page = await server.OpenAsync("#/composition");
        await page.FocusAsync(".choices input");
        foreach (var key in new[] { "Tab", "ArrowDown", "Tab" })
        {
            await page.Keyboard.PressAsync(key);
        }

        await Expect(page.Locator(".form :focus")).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task Keys_ThatDifferInWhiteSpace_LookDifferent_AndAListThatLoadsIsNotCalledEmpty()
    {
        string[] keys = ["pad", "pad\nx", "pad ", "pad  x", "pad x", "pad\\nx", "pad\u00a0x"];
        await server.CallAsync("put-many", new { items = keys.Select(static key => new { key, value = 1 }) });
        var page = await server.OpenAsync("#/operations");
        var held = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await page.RouteAsync("**/data/range", route => held.SetResult(route), new() { Times = 1 });
        await page.EvaluateAsync("location.hash = '#/data/store'");
        await Expect(page.Locator(".empty")).ToHaveTextAsync("Reading …");
        await (await held.Task).ContinueAsync();

        await page.FillAsync("input[type=search]", "pad");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(["pad", @"pad\nx", @"pad\u0020", @"pad\u0020\u0020x", "pad x", @"pad\\nx", @"pad\u00a0x"]);
    }

    /// <summary>Drawing the list takes time, so a typed character must leave it alone.</summary>
    [Fact]
    public async Task Typing_DoesNotDrawTheList()
    {
        await server.CallAsync("put", new { key = "typed", value = 1 });
        var page = await ChooseAsync("typed");
        await page.EvaluateAsync("() => { window.draws = 0; document.querySelector('csmr-entries').addController({ hostUpdated: () => window.draws++ }); }");
        await page.Locator("textarea").PressSequentiallyAsync("234");
        Assert.Equal(0, await page.EvaluateAsync<int>("window.draws"));
    }

    [Fact]
    public async Task Address_NamesWhatIsShown()
    {
        var page = await server.OpenAsync("#/data/store");
        foreach (var service in new[] { "single3", "single2", "single1" })
        {
            await page.SelectOptionAsync(".tools select", service);
            await Expect(page).ToHaveTitleAsync($"{service} · data · depot");
        }

        await page.GoBackAsync();
        await Expect(page).ToHaveTitleAsync("single2 · data · depot");
        await Expect(page.Locator(".tools select")).ToHaveValueAsync("single2");
        (string Address, string Text)[] wrong =
        [
            ("data/stok", "There is no service “stok”"), ("data/100%", "There is no service “100%”"), ("operations/ptu", "There is no operation “ptu”"), ("dta", "no such page"),
        ];
        foreach (var (address, text) in wrong)
        {
            await page.EvaluateAsync("address => { location.hash = `#/${address}`; }", address);
            await Expect(page.Locator("main")).ToContainTextAsync(text);
        }

        Assert.Empty(server.Complaints);
    }

    [Fact]
    public async Task Back_KeepsTheSearch_AndUnsavedText()
    {
        const string Key = "kept/a b?#%";
        await server.CallAsync("put", new { key = Key, value = 1 });
        var page = await ChooseAsync(Key);
        await page.FillAsync("textarea", "2");
        await page.ClickAsync(".tabs >> text=Locks");
        await Expect(page).ToHaveTitleAsync("doors · data · depot");
        await page.GoBackAsync();
        await Expect(page.Locator("input[type=search]")).ToHaveValueAsync(Key);
        await Expect(page.Locator("textarea")).ToHaveValueAsync("2");

        await page.ReloadAsync();
        await Expect(page.Locator(".answer h2")).ToHaveTextAsync(Key);
        await Expect(page.Locator("textarea")).ToHaveValueAsync("1");
    }

    [Fact]
    public async Task NewKey_GetsItsTimeToLive_AndReplacesNoOtherKey()
    {
        await server.CallAsync("put", new { key = "added/old", value = "theirs" });
        var page = await server.OpenAsync("#/data/store?find=added");
        await page.ClickAsync("text=Add a key");
        await page.FillAsync("input[name=key]", "added/old");
        await page.FillAsync("textarea", "\"mine\"");
        await page.FillAsync("input[name=ttl]", "7200");
        await page.ClickAsync("button:text-is('Add key')");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("added/old exists already. Nothing is saved.");
        Assert.Equal("\"theirs\"", await server.GetAsync("added/old"));

        await page.FillAsync("input[name=key]", "added/new");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(["added/new", "added/old"]);
        await Expect(page.Locator("dt:text-is('Expires') + dd")).ToContainTextAsync(new Regex(@"\(in (2 h|1[12]\d min)\)"));
        Assert.Equal("\"mine\"", await server.GetAsync("added/new"));

        await page.FillAsync("input[name=ttl]", "0");
        await page.ClickAsync(Save);
        await Expect(page.Locator("dt:text-is('Expires') + dd")).ToHaveTextAsync("never");
    }

    [Fact]
    public async Task SharedLock_IsFreeOnlyAfterItsLastHolder()
    {
        foreach (var owner in new[] { "anna", "ben" })
        {
            await server.CallAsync("claim", new { key = "shared", owner, shared = true, leaseSeconds = 3 * 86_400 });
        }

        var page = await server.OpenAsync("#/data/doors");
        await Expect(page.Locator("tbody")).ToContainTextAsync(new Regex(@"ends at \d+ \w+ \d{4}, "));
        await page.ClickAsync("tbody button >> text=shared");
        await page.ClickAsync("li:has-text('ben') button");
        await page.ClickAsync("dialog >> text=Release lock");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("ben does not hold shared any more. It is held by anna.");
        await page.ClickAsync("text=Release …");
        await page.ClickAsync("dialog >> text=Release lock");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("shared is free");
    }

    [Fact]
    public async Task DeadJobs_AreReadInFull_AlsoOnAPhone()
    {
        var reason = $"System.Net.Mail.SmtpException: {new string('x', 400)}\n   at Mailer.Send()";
        await Filling.RunAsync(130, async _ =>
        {
            await server.CallAsync("enqueue", new { queue = "mail", body = new { template = new string('t', 400), to = "anna@example.org" } });
            var taken = await server.CallAsync("take", new { queue = "mail", leaseSeconds = 600 });
            await server.CallAsync("abandon", new { queue = "mail", job = taken.GetProperty("result"), token = taken.GetProperty("token"), reason });
        });
        var page = await server.OpenAsync("#/data/parcels", width: 360);

        await page.ClickAsync("tbody button >> text=mail");
        await page.ClickAsync(".jobs th button >> nth=0");
        await Expect(page.Locator(".whole pre")).ToContainTextAsync(["anna@example.org", "at Mailer.Send()"]);
        Assert.True((await page.Locator(".whole pre").First.BoundingBoxAsync())!.Width > 250);
        Assert.Equal(0, await page.EvaluateAsync<int>("document.documentElement.scrollWidth - innerWidth"));
        await page.GoBackAsync();
        await page.ClickAsync("text=Show 100 more");
        await Expect(page.Locator(".jobs tbody th")).ToHaveCountAsync(130);
        await page.ClickAsync("text=Put back >> nth=120");
        await Expect(page.Locator(".jobs button:text-is('Put back')")).ToHaveCountAsync(129);
    }

    [Theory]
    [InlineData("store/data/range?at=doors", HttpStatusCode.BadRequest)]
    [InlineData("store/data/range?at=nowhere", HttpStatusCode.BadRequest)]
    [InlineData("store/data/range?at=store&at=single1", HttpStatusCode.BadRequest)]
    [InlineData("doors/data/list?at=parcels", HttpStatusCode.BadRequest)]
    [InlineData("store/data/range?at=Store", HttpStatusCode.OK)]
    public async Task Read_AtAGroupThatCannotHaveTheKeys_IsRefused(string path, HttpStatusCode status)
    {
        using var answer = await server.Server.Http.PostAsJsonAsync($"/v1/groups/{path}", new { }, TestContext.Current.CancellationToken);
        Assert.Equal(status, answer.StatusCode);
    }

    private async Task<IPage> ChooseAsync(string key)
    {
        var page = await server.OpenAsync("#/data/store");
        await page.FillAsync("input[type=search]", key);
        await Expect(page.Locator("tbody th").First).ToHaveTextAsync(key);
        await page.RunAndWaitForRequestFinishedAsync(
            () => page.ClickAsync("tbody button >> nth=0"), new() { Predicate = static request => request.Url.EndsWith("/data/get", StringComparison.Ordinal) });
        return page;
    }
}
