using Microsoft.Playwright;

namespace Csmr.EndToEnd.Tests;

/// <summary>The pages of a test or a fixture in <see cref="Chromium"/>. They are closed with it.</summary>
internal sealed class Browser : IAsyncDisposable
{
    private readonly List<IBrowserContext> _profiles = [];

    /// <summary>Opens a page in a profile of its own. The test is skipped if there is no Chromium.</summary>
    /// <param name="address">The address.</param>
    /// <param name="complaints">Gets errors of the page, and requests to other servers.</param>
    /// <param name="width">The width of the window.</param>
    /// <param name="scheme">The colours that the user prefers.</param>
    /// <param name="bypassesPolicy">Whether scripts of the test may run in the page.</param>
    public async Task<IPage> OpenAsync(Uri address, List<string> complaints, int width = 1440, ColorScheme scheme = ColorScheme.Light, bool bypassesPolicy = false)
    {
        var context = await Chromium.OpenProfileAsync(new BrowserNewContextOptions
        {
            ViewportSize = new ViewportSize { Width = width, Height = 900 },
            ColorScheme = scheme,
            BypassCSP = bypassesPolicy,
        });
        _profiles.Add(context);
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

    /// <summary>The second click of a double click, at the place of the first one. The page may have changed between them.</summary>
    public static async Task ClickAgainAsync(IPage page)
    {
        await page.Mouse.DownAsync(new MouseDownOptions { ClickCount = 2 });
        await page.Mouse.UpAsync(new MouseUpOptions { ClickCount = 2 });
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_profiles.Select(static profile => profile.CloseAsync()));
}
