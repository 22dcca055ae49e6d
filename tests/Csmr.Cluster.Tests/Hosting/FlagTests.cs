using System.Net;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>A flag that cannot work is refused at once, by its name, and not by what it would break later.</summary>
public sealed class FlagTests
{
    [Theory]
    [InlineData("--advertise", "0.0.0.0")]
    [InlineData("--advertise", "::")]
    [InlineData("--advertise", "255.255.255.255")]
    [InlineData("--advertise", "localhost")]
    [InlineData("--urls", "http://localhost:8080/path")]
    [InlineData("--urls", "http://localhost:8080;http://*:8081/?a")]
    [InlineData("--advertise", "127.000.000.010")]
    [InlineData("--advertise", "10.0.0.300")]
    [InlineData("--advertise", "192.168.1")]
    [InlineData("--advertise", "n1:11111")]
    [InlineData("--urls", "http://10.0.1:8080")]
    [InlineData("--urls", "localhost:8080")]
    [InlineData("--urls", "8080")]
    [InlineData("--urls", ";")]
    [InlineData("--urls", "http://localhost:0")]
    [InlineData("--urls", "http://localhost:65536")]
    [InlineData("--urls", "http://127.0.0.1:8080,http://127.0.0.1:8081")]
    [InlineData("--urls", "http://127.000.000.010:8080")]
    public void Read_AddressThatCannotBeUsed_NamesTheFlag(string flag, string value)
    {
        var refused = Assert.Throws<StartException>(() => CommandLine.Read([flag, value], static _ => null));

        Assert.Equal(StartException.Usage, refused.ExitCode);
        Assert.StartsWith(flag, refused.Message, StringComparison.Ordinal);
        Assert.Contains($"'{value}'", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>The web server listens on all interfaces for each of them.</summary>
    [Theory]
    [InlineData("http://locahost:8080", "locahost")]
    [InlineData("http://127.0.0.1:8080;http://localhost.:8081", "localhost.")]
    [InlineData("http://csmr.example:8080", "csmr.example")]
    [InlineData("http://127.0.0.l:8080", "127.0.0.l")]
    [InlineData("http://me@127.0.0.1:8080", "me@127.0.0.1")]
    [InlineData("http://127.0.0.1:80a", "127.0.0.1:80a")]
    [InlineData("http://0:8080", "0")]
    [InlineData("https://**:8443", "**")]
    public void Read_UrlsWithAHostThatIsNoAddress_AreRefused(string urls, string host)
    {
        var refused = Assert.Throws<StartException>(() => CommandLine.Read(["--urls", urls], static _ => null));
        Assert.Contains($"'{host}' is no address of this machine. Write localhost, an IP address, or `*` for all", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://localhost:8080", "http://localhost:8080")]
    [InlineData("http://LocalHost:8080/", "http://LocalHost:8080/")]
    [InlineData("http://*:80;http://+:81;http://[::]:8080;http://0.0.0.0:82", "http://*:80;http://+:81;http://[::]:8080;http://0.0.0.0:82")]
    [InlineData(" http://127.0.0.1:8080; HTTP://[::1]:8081 ;", "http://127.0.0.1:8080;HTTP://[::1]:8081")]
    [InlineData("http://127.0.0.1:0", "http://127.0.0.1:0")]
    public void Read_Urls_AreTaken(string given, string urls) => Assert.Equal(urls, CommandLine.Read(["--urls", given], static _ => null).Urls);

    /// <summary>What the banner tells people to call.</summary>
    [Theory]
    [InlineData("http://*:8080", "http://localhost:8080")]
    [InlineData("https://[::]:8443/", "https://localhost:8443")]
    [InlineData("http://0.0.0.0", "http://localhost:80")]
    [InlineData("http://127.0.0.2:8080", "http://127.0.0.2:8080")]
    [InlineData("http://[::1]:8080", "http://[::1]:8080")]
    public void CallableAt_AllInterfaces_IsThisMachine(string url, string callable) => Assert.Equal(callable, Addresses.GetClientUrl(url));

    /// <summary>As where a variable of the shell is not set: <c>--data $DATA --access=access.yaml</c>.</summary>
    [Theory]
    [InlineData("--data", "--data", "--access=access.yaml")]
    [InlineData("--access", "--data", "d", "--access")]
    [InlineData("--access", "--access", "--data", "d")]
    [InlineData("--silo-tls", "--silo-tls= ")]
    [InlineData("--audit", "--audit", "")]
    public void Read_FlagWithoutAValue_TakesNoOtherFlag(string flag, params string[] arguments) =>
        Assert.StartsWith($"{flag} needs a value", Assert.Throws<StartException>(() => CommandLine.Read(arguments, static _ => null)).Message, StringComparison.Ordinal);

    /// <summary>A shell expands these at the start of a word alone, and files of settings never.</summary>
    [Theory]
    [InlineData("--data=~/csmr", "~")]
    [InlineData("--access=~anna/access.yaml", "~anna")]
    [InlineData("--checkpoints=$HOME/csmr", "$HOME")]
    [InlineData("--audit=${LOGS}/audit", "${LOGS}")]
    public void Read_PathThatNoShellHasExpanded_IsRefused(string flag, string start) =>
        Assert.Contains($"'{start}' was not replaced", Assert.Throws<StartException>(() => CommandLine.Read([flag], static _ => null)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("~backup~ 1/csmr")]
    [InlineData("a~/$b")]
    [InlineData("/data/$HOME")]
    public void Read_PathWithTheseSignsElsewhere_IsTaken(string path) => Assert.Equal(path, CommandLine.Read(["--data", path], static _ => null).DataDirectory);

    [Theory]
    [InlineData("--access=a.yaml", "--audit=./a.yaml")]
    [InlineData("--manifest=a.yaml", "--audit=a.yaml")]
    public void Read_AuditInAFileThatIsRead_IsRefused(params string[] arguments) =>
        Assert.StartsWith("--audit", Assert.Throws<StartException>(() => CommandLine.Read(arguments, static _ => null)).Message, StringComparison.Ordinal);

    [Fact]
    public void Read_MisspeltFlag_NamesTheNearest() =>
        Assert.Contains("'--access'", Assert.Throws<StartException>(static () => CommandLine.Read(["--acess", "a"], static _ => null)).Message, StringComparison.Ordinal);

    /// <summary>What the help calls the default can be given, too.</summary>
    [Fact]
    public void Read_Zeros_AreTheDefaults()
    {
        string[] flags = ["drain-seconds", "silo-port", "gateway-port", "checkpoints-kept", "checkpoint-days", "requests-per-second"];
        Assert.Equal(
            CommandLine.Read([], static _ => null) with { GatewayPort = 0 },
            CommandLine.Read([.. flags.Select(static flag => $"--{flag}=0")], static _ => null));
    }

    [Theory]
    [InlineData("Debug", LogLevel.Debug)]
    [InlineData("info", LogLevel.Information)]
    [InlineData("Information", LogLevel.Information)]
    [InlineData("WARN", LogLevel.Warning)]
    [InlineData("error", LogLevel.Error)]
    [InlineData("Quiet", null)]
    public void Read_Log_TakesUsualSpellings(string value, LogLevel? level) => Assert.Equal(level, CommandLine.Read(["--log", value], static _ => null).LogLevel);

    [Theory]
    [InlineData(true, null, "--log-format", "json", "--nothing")]
    [InlineData(true, null, "--log-format=JSON", "--data")]
    [InlineData(true, "json", "--data")]
    [InlineData(true, "\"json\"\r", "--data")]
    [InlineData(true, null, "--log-format", "json\r", "--data")]
    [InlineData(false, "json", "--log-format", "line")]
    [InlineData(false, null, "--log-format")]
    public void FormatOf_FlagsThatMakeNoSense_IsKnownAllTheSame(bool isJson, string? variable, params string[] arguments) =>
        Assert.Equal(isJson ? LogFormat.Json : LogFormat.Line, CommandLine.ReadLogFormat(arguments, name => name == "CSMR_LOG_FORMAT" ? variable : null));

    [Fact]
    public async Task Advertise_Auto_IsAnAddressOfThisMachine()
    {
        Assert.Equal("auto", CommandLine.Read(["--advertise", "auto"], static _ => null).AdvertisedName);
        Assert.Equal("n1.example", CommandLine.Read(["--advertise", "n1.example"], static _ => null).AdvertisedName);
        IPAddress[] own = [IPAddress.Parse("172.18.0.3"), IPAddress.Parse("10.0.1.7"), IPAddress.Parse("fd00::7")];
        OwnAddress.Candidate[] candidates = [new(own[0], true), new(own[1], false), new(own[2], false)];
        Assert.Equal([own[1]], OwnAddress.Choose(candidates, [own[1], IPAddress.Loopback])); // the host name's, as containers have it
        Assert.Equal([own[0]], OwnAddress.Choose(candidates, []));
        Assert.Equal([own[2]], OwnAddress.Choose(candidates[2..], []));
        Assert.Equal(own[..2], OwnAddress.Choose([new(own[0], true), new(own[1], true)], []));
        var refused = await Assert.ThrowsAsync<StartException>(() => OwnAddress.FindAsync("localhost", TestContext.Current.CancellationToken));
        Assert.Contains("127.0.0.1", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Clients find the cluster again at the port that they know, after a restart too.</summary>
    [Fact]
    public async Task GatewayPort_OfOneProcess_IsThatOfItsGateway()
    {
        var options = CommandLine.Read(["--gateway-port", "30000"], static _ => null);
        var silos = await SiloPlanner.MakeAsync(options, Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken);
        Assert.Equal([("n1", 0), ("n2", 0), ("n3", 0), ("gateway", 30000)], silos.Select(static silo => (silo.Name, silo.GatewayPort)));
    }

    [Theory]
    [InlineData("", 10, 10)]
    [InlineData("--verify-minutes=3", 3, 3)]
    [InlineData("--verify-minutes=1440", 1440, 10)]
    [InlineData("--verify-minutes=0", null, null)]
    public async Task Replicas_AreVerified_UnlessAFlagTurnsItOff(string flag, int? period, int? pauseAfterStart)
    {
        var options = CommandLine.Read(flag.Split(' ', StringSplitOptions.RemoveEmptyEntries), static _ => null);
        var silos = await SiloPlanner.MakeAsync(options, Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken);

        var verify = Assert.Single(silos.Select(static silo => silo.Plan.Verify).Distinct());
        Assert.Equal(period, (int?)verify?.Period.TotalMinutes);
        Assert.Equal(pauseAfterStart, (int?)verify?.PauseAfterStart.TotalMinutes);
    }

    [Fact]
    public async Task GatewayPort_OfOneProcess_HasADefault()
    {
        var silos = await SiloPlanner.MakeAsync(CommandLine.Read([], static _ => null), Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken);
        Assert.Equal([0, 0, 0, 30000], silos.Select(static silo => silo.UsualGatewayPort));
        var free = await SiloPlanner.MakeAsync(CommandLine.Read(["--gateway-port", "0"], static _ => null), Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken);
        Assert.All(free, static silo => Assert.Equal((0, 0), (silo.GatewayPort, silo.UsualGatewayPort)));
        var taken = CommandLine.Read(["--urls", "http://*:30000", "--open", "rest"], static _ => null);
        var rest = await SiloPlanner.MakeAsync(taken, Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken);
        Assert.All(rest, static silo => Assert.Equal(0, silo.UsualGatewayPort));
    }
}
