using Microsoft.Playwright;

namespace Csmr.EndToEnd.Tests;

/// <summary>Debian's Chromium, started when the first page is opened.</summary>
internal sealed class Browser : IAsyncDisposable
{
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    /// <summary>Finds the program. The test is skipped if there is none.</summary>
    public static string FindChromium()
    {
        // The first has no window around a page, so it needs less processor time.
        string[] names = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];
        var folders = Environment.GetEnvironmentVariable("PATH")?.Split(Path.PathSeparator) ?? [];
        var chromium = Environment.GetEnvironmentVariable("CSMR_CHROMIUM")
            ?? names.SelectMany(_ => folders, static (name, folder) => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
        Assert.SkipWhen(chromium is null, "Chromium is not installed (scripts/test installs it)");
        return chromium;
    }

    /// <summary>Opens a page in a profile of its own. The test is skipped if there is no Chromium.</summary>
    /// <param name="address">The address.</param>
    /// <param name="complaints">Gets errors of the page, and requests to other servers.</param>
    /// <param name="width">The width of the window.</param>
    /// <param name="scheme">The colours that the user prefers.</param>
    /// <param name="bypassesPolicy">Whether scripts of the test may run in the page.</param>
    public async Task<IPage> OpenAsync(Uri address, List<string> complaints, int width = 1440, ColorScheme scheme = ColorScheme.Light, bool bypassesPolicy = false)
    {
        var chromium = FindChromium();
        Assertions.SetDefaultExpectTimeout(30_000);
        _playwright ??= await Playwright.CreateAsync();
        _browser ??= await _playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
        {
            ExecutablePath = chromium,
            Args = ["--disable-background-networking", "--disable-component-update", "--disable-gpu", "--disable-sync", "--no-first-run"],
        });
        var context = await _browser.NewContextAsync(new BrowserNewContextOptions { ViewportSize = new ViewportSize { Width = width, Height = 900 }, ColorScheme = scheme, BypassCSP = bypassesPolicy });
        var page = await context.NewPageAsync();
        page.Console += (_, message) =>
        {
            if (message.Type == "error")
            {
                complaints.Add(message.Text);
            }
        };
        page.PageError += (_, fault) => complaints.Add(fault);
        page.Request += (_, request) =>
        {
            if (!request.Url.StartsWith(address.GetLeftPart(UriPartial.Authority), StringComparison.Ordinal))
            {
                complaints.Add($"a request to {request.Url}");
            }
        };
        await page.GotoAsync(address.ToString());
        return page;
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.CloseAsync();
        }

        _playwright?.Dispose();
    }
}
