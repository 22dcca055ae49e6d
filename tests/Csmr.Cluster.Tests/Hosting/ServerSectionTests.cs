using System.Text;
using System.Text.Json;
using Csmr.Hosting.Options;
using Csmr.TestKit.Documents;
using Microsoft.Extensions.Configuration;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>Settings from the section <c>Csmr:Server</c> of a program's configuration.</summary>
public sealed class ServerSectionTests
{
    [Fact]
    public void Example_OfTheManual_IsRead()
    {
        var page = DocumentPage.All.Single(static page => page.Name == "docs/operate/configuration.md");
        var options = CommandLine.Read([], NoVariable, Load([page.Blocks.First(static block => block.Language == "json").Text]));

        Assert.Equal(("/var/lib/csmr", 2 << 20, false), (options.DataDirectory, options.Rest.BodyBytesMax, options.Rest.ServesConsole));
        Assert.Equal(["api.example.com", "*.example.org"], options.Rest.Hosts);
    }

    [Fact]
    public void Sources_AreFlagThenVariableThenKey()
    {
        var options = CommandLine.Read(
            ["--body-kib=1"],
            static name => name is "CSMR_BODY_KIB" or "CSMR_CONNECTIONS" ? "2" : null,
            Section("{'BodyKib': 3, 'Connections': 3, 'IdleSeconds': 3}"));

        Assert.Equal((1, 2, 3), (options.BodyKib, options.Connections, options.IdleSeconds));
    }

    [Fact]
    public void Variable_OfAKubernetesService_HidesNoKey() => Assert.Equal(7, CommandLine.Read(
        [], static name => name == "CSMR_GATEWAY_PORT" ? "tcp://127.0.0.1:80" : null, Section("{'GatewayPort': 7}")).GatewayPort);

    [Theory]
    [InlineData("7")]
    [InlineData("-1")]
    [InlineData("on")]
    [InlineData("~/x")]
    [InlineData("http://127.0.0.1:1")]
    public void EachKey_GivesTheValueOrTheMessageOfItsFlag(string value) => Assert.All(ServerFlags.All, flag =>
    {
        var ofFlag = Describe(flag, () => CommandLine.Read([$"--{flag.Name}={value}"], NoVariable));
        var ofKey = Describe(flag, () => Read($"{{'{flag.Key}': '{value}'}}"));

        Assert.Equal(ofFlag.Replace($"refused: --{flag.Name}", $"refused: Csmr:Server:{flag.Key}", StringComparison.Ordinal), ofKey);
    });

    [Theory]
    [InlineData("{}", "")]
    [InlineData("{'Data': null, 'Zone': '', 'Origins': []}", "")]
    [InlineData("{'bodykib': 2048, 'DATA': ' d '}", "--body-kib=2048 --data=d")]
    [InlineData("{'Balance': true, 'Console': false, 'Tuning': 'false'}", "--balance=on --console=off --tuning=off")]
    [InlineData("{'Urls': ['http://127.0.0.1:1', 'http://127.0.0.1:2']}", "--urls=http://127.0.0.1:1;http://127.0.0.1:2")]
    [InlineData("{'Origins': ['https://a.example', 'https://b.example']}", "--origins=https://a.example,https://b.example")]
    [InlineData("{'BackupTo': 's3://b', 'S3Region': 'r', 'BackupsKept': 1e2}", "--backup-to=s3://b --s3-region=r --backups-kept=100")]
    [InlineData(
        "{'Role': 'Gateway', 'Clustering': 'Seeds', 'Seeds': ['a=a:1', 'b=b:1', 'c=c:1']}",
        "--role=gateway --clustering=seeds --seeds=a=a:1,b=b:1,c=c:1")]
    public void Json_MeansTheSameAsFlags(string json, string flags)
    {
        var expected = CommandLine.Read(flags.Split(' ', StringSplitOptions.RemoveEmptyEntries), NoVariable);
        var actual = Read(json);

        Assert.All(ServerFlags.All, flag => Assert.Equal(Describe(flag, () => expected), Describe(flag, () => actual)));
    }

    [Theory]
    [InlineData("{'Acess': 'a'}", ":Acess in the configuration is no setting. Did you mean Access?")]
    [InlineData("{'AccessFile': 'a'}", ":AccessFile in the configuration is no setting. Did you mean Access?")]
    [InlineData("{'--body-kib': 1}", ":--body-kib in the configuration is no setting. Did you mean BodyKib?")]
    [InlineData("{'Weather': {'Rain': 1}}", ":Weather in the configuration is no setting. Rename it")]
    [InlineData("'a'", " in the configuration must be a section")]
    [InlineData("{'BodyKib': 0}", ":BodyKib must be a number from 1 to 16384, not '0'")]
    [InlineData("{'Console': 'no'}", ":Console must be one of off, on, not 'no'")]
    [InlineData("{'Access': ''}", ":Access in the configuration is empty")]
    [InlineData("{'Hosts': []}", ":Hosts in the configuration is empty")]
    [InlineData("{'Access': {'File': 'a'}}", ":Access takes one value")]
    [InlineData("{'Data': ['a', 'b']}", ":Data takes one value")]
    [InlineData("{'Audit': false}", ":Audit takes FILE, not false")]
    [InlineData("{'Hosts': {'a': 'b'}}", ":Hosts takes a text, or a list")]
    [InlineData("{'Hosts': ['a', {'b': 1}]}", ":Hosts takes a text, or a list of texts that are not empty. Correct '1'")]
    [InlineData("{'DrainSeconds': 5}", ":DrainSeconds works only with --role replica")]
    public void WrongSection_IsRefusedByItsKey(string json, string message)
    {
        var refusal = Assert.Throws<StartException>(() => Read(json));

        Assert.StartsWith($"Csmr:Server{message}", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(StartException.Usage, refusal.ExitCode);
    }

    [Theory]
    [InlineData("['a', 'b']", "'c'", "c")]
    [InlineData("'c'", "['a', 'b']", "a b")]
    [InlineData("['a', 'b']", "['c']", "c b")]
    [InlineData("['a', 'b']", "null", "")]
    public void List_InTwoFiles_FollowsTheLaterOne(string first, string second, string hosts) =>
        Assert.Equal(hosts, string.Join(' ', Read($"{{'Hosts': {first}}}", $"{{'Hosts': {second}}}").Hosts));

    [Fact]
    public void LogFormat_IsFoundBesideWrongKeys() =>
        Assert.Equal(LogFormat.Json, CommandLine.ReadLogFormat([], NoVariable, Section("{'LogFormat': 'json', 'Weather': 1}")));

    [Fact]
    public void Variable_OfDotNet_IsASettingOnlyIfTheConfigurationHasIt()
    {
        var variables = new Dictionary<string, string> { ["Csmr__Server__Access"] = "a" };

        Assert.Empty(CommandLine.CheckVariables([], variables, Section("{'Access': 'a'}")));
        Assert.Throws<StartException>(() => CommandLine.CheckVariables([], variables, Section("{}")));
        Assert.Throws<StartException>(() => CommandLine.CheckVariables([], variables));
    }

    [Fact]
    public void DefaultUrls_AreReadOnlyWithoutUrls()
    {
        Assert.Equal("http://127.0.0.1:1", Read("{'DefaultUrls': 'http://127.0.0.1:1'}").Urls);
        Assert.Equal("http://127.0.0.1:2", CommandLine.Read(
            [], static name => name == "CSMR_DEFAULT_URLS" ? "" : null, Section("{'Urls': 'http://127.0.0.1:2'}")).Urls);
    }

    private static string Describe(ServerFlag flag, Func<ServerOptions> read)
    {
        try
        {
            return JsonSerializer.Serialize(flag.Get(read()));
        }
        catch (StartException refusal)
        {
            return $"refused: {refusal.Message}";
        }
    }

    private static string? NoVariable(string name) => null;

    private static ServerOptions Read(params string[] sections) => CommandLine.Read([], NoVariable, Section(sections));

    private static ConfigurationManager Section(params string[] sections) =>
        Load(sections.Select(static section => $"{{'Csmr': {{'Server': {section}}}}}".Replace('\'', '"')));

    private static ConfigurationManager Load(IEnumerable<string> files)
    {
        var configuration = new ConfigurationManager();
        foreach (var file in files)
        {
            configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(file)));
        }

        return configuration;
    }
}
