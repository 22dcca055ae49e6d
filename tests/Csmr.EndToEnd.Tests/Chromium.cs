using Csmr.EndToEnd.Tests;
using Microsoft.Playwright;

[assembly: AssemblyFixture(typeof(Chromium))]

namespace Csmr.EndToEnd.Tests;

/// <summary>Debian's Chromium, once for all tests. It starts when the first profile is opened.</summary>
public sealed class Chromium : IAsyncDisposable
{
    // This limit only ends a test that hangs. Beside other jobs, a page that loads in 4 s can take 30 s.
    private const float PatienceMs = 120_000;

    private static readonly Lazy<Task<(IPlaywright Driver, IBrowser Browser)>> Started = new(StartAsync);

    /// <summary>Finds the program. The test is skipped if there is none.</summary>
    public static string Find()
    {
        // The first has no window around a page, so it needs less processor time.
        string[] names = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];
        var folders = Environment.GetEnvironmentVariable("PATH")?.Split(Path.PathSeparator) ?? [];
        var chromium = Environment.GetEnvironmentVariable("CSMR_CHROMIUM")
            ?? names.SelectMany(_ => folders, static (name, folder) => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
        Assert.SkipWhen(chromium is null, "Chromium is not installed (scripts/test installs it)");
        return chromium;
    }

    /// <summary>Opens a profile, which shares nothing with the others. The test is skipped if there is no Chromium.</summary>
    public static async Task<IBrowserContext> OpenProfileAsync(BrowserNewContextOptions options)
    {
        var profile = await (await Started.Value).Browser.NewContextAsync(options);
        profile.SetDefaultTimeout(PatienceMs);
        return profile;
    }

    public async ValueTask DisposeAsync()
    {
        if (Started is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
        {
            var (driver, browser) = await Started.Value;
            await browser.CloseAsync();
            driver.Dispose();
        }
    }

    private static async Task<(IPlaywright, IBrowser)> StartAsync()
    {
        var options = new BrowserTypeLaunchOptions
        {
            ExecutablePath = Find(),
            Args = ["--disable-background-networking", "--disable-component-update", "--disable-gpu", "--disable-sync", "--no-first-run"],
        };
        Assertions.SetDefaultExpectTimeout(PatienceMs);
        var driver = await Playwright.CreateAsync();
        return (driver, await driver.Chromium.LaunchAsync(options));
    }
}
