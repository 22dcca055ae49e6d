using Csmr.Cli;
using Csmr.Cluster.Tests.Gateway;

namespace Csmr.Cluster.Tests.Upkeep;

/// <summary>Runs <c>csmr</c> against a cluster.</summary>
internal static class Operator
{
    /// <summary>Runs a command.</summary>
    /// <returns>The exit code, then both outputs.</returns>
    public static async Task<(int Code, string Text)> RunAsync(this RestHost rest, params string[] arguments)
    {
        await using var output = new StringWriter();
        var code = await Task.Factory.StartNew(
            () => CommandLine.Run([.. arguments, "--url", rest.Http.BaseAddress!.ToString()], output, output),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        return (code, output.ToString());
    }

    public static async Task RequireAsync(this RestHost rest, int code, string pattern, params string[] arguments)
    {
        var answer = await rest.RunAsync(arguments);
        Assert.Matches(pattern, answer.Text);
        Assert.Equal(code, answer.Code);
    }
}
