using Csmr.Harness;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

/// <summary>The search of the manual's site, in a small site with the same template. It is in the job that has a browser.</summary>
[Trait("Long", "console")]
public sealed class SiteSearchTests
{
    private static readonly string Docfx = Repository.At("scripts", "docfx");

    // Neighbours find different pages, so the results of the search before never pass.
    private static readonly (string Text, string Page)[] Searches =
    [
        ("--backup-to", "Backups"),
        ("durability: memory", "Journal"),
        ("s3://bucket", "Backups"),
        ("life of a transfer", "Transfers"),
        ("journal ", "Journal"),
        ("[Creates]", "Transfers"),
    ];

    [Fact]
    public async Task Search_TakesFlagsSettingsAndSentences_AsPlainText()
    {
        using var folder = new TemporaryDirectory();
        await BuildAsync(folder);
        var port = PortAllocator.Next();
        await using var server = OwnedProcess.Start([Docfx, "serve", folder.Sub("out"), "--hostname", "127.0.0.1", "--port", $"{port}"]);
        var address = new Uri($"http://127.0.0.1:{port}/index.html");
        var isServed = await Wait.UntilAsync(TimeSpan.FromMinutes(2), () => AnswersAsync(address), TestContext.Current.CancellationToken);
        Assert.True(isServed, server.Output);
        await using var browser = new Browser();
        List<string> complaints = [];
        var page = await browser.OpenAsync(address, complaints);

        foreach (var (text, title) in Searches)
        {
            await page.FillAsync("#search-query", text);
            await Expect(page.Locator(".sr-item .item-title").First).ToContainTextAsync(title);
        }

        await page.FillAsync("#search-query", "--");
        await Expect(page.Locator(".search-list")).ToContainTextAsync("No results");
        Assert.Empty(complaints);
    }

    private static async Task<bool> AnswersAsync(Uri address)
    {
        using var http = new HttpClient();
        try
        {
            using var response = await http.GetAsync(address, TestContext.Current.CancellationToken);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static async Task BuildAsync(TemporaryDirectory folder)
    {
        var template = Repository.At("docs", "site", "template");
        var files = new Dictionary<string, string>
        {
            ["index.md"] = "# Backups\n\nGive `--backup-to s3://bucket`.",
            ["journal.md"] = "# Journal\n\nWith `durability: memory`, nothing is written.",
            ["transfers.md"] = "# Transfers\n\nThe life of a transfer begins with `[Creates]`.",
            ["toc.yml"] = "- {name: Home, href: index.md}",
            ["docfx.json"] = $$$"""
                {"build": {"content": ["*.md", "toc.yml"], "output": "out", "template": ["default", "modern", "{{{template}}}"],
                           "globalMetadata": {"_enableSearch": true} }}
                """,
        };
        foreach (var (name, text) in files)
        {
            await File.WriteAllTextAsync(folder.Sub(name), text, TestContext.Current.CancellationToken);
        }

        await Tool.BuildAsync(Docfx, "build", folder.Sub("docfx.json"));
    }
}
