using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>What the server's log shows, and flags that reach a silo by its settings.</summary>
public sealed class LogSettingTests
{
    [Theory]
    [InlineData("GET /v1/x\u001b[31m", "GET /v1/x\\u001b[31m")]
    [InlineData("a\u009b2J\b\u202eb", "a\\u009b2J\\u0008\\u202eb")]
    [InlineData("two\rlines", "two lines")]
    public void Line_WithControlCharacters_ShowsThemAsText(string message, string shown)
    {
        using var output = new StringWriter();
        new ServerLog(LogFormat.Line, output, TextWriter.Null).Warnings.WriteLine(message);
        Assert.EndsWith($" warning: {shown}\n", output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Advice_ToStartOtherNodes_IsNotGivenIfThisProcessStartsThem()
    {
        Assert.False(IsAdvised((await PlanAsync())[0].Logging));
        Assert.True(IsAdvised(static logging => ConsoleLogging.Configure(logging, level: null)));

        static bool IsAdvised(Action<ILoggingBuilder> configure)
        {
            using var logs = LoggerFactory.Create(configure);
            return logs.CreateLogger<FormationMonitor>().IsEnabled(LogLevel.Warning);
        }
    }

    [Fact]
    public async Task DeadAfterSeconds_SetsTheMissedProbes()
    {
        using var data = new Harness.TemporaryDirectory();
        await using var gateway = SiloNode.Open((await PlanAsync("--dead-after-seconds", "120", "--data", data.Path, "--gateway-port", "0"))[^1] with { Urls = null });
        var tuning = gateway.Host.Services.GetRequiredService<IOptions<MembershipTuning>>().Value;
        Assert.Equal(120_000, tuning.MissedProbesMax * tuning.ProbeTimeoutMs);
    }

    private static Task<IReadOnlyList<SiloSettings>> PlanAsync(params string[] flags) =>
        SiloPlanner.MakeAsync(CommandLine.Read(flags, static _ => null), Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken);
}
