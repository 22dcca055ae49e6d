using Csmr.Hosting.Options;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>Settings from the environment: what is given there holds, or the server says which variable is wrong. Without CSMR_ACCESS everybody may do everything.</summary>
public sealed class VariableTests
{
    [Theory]
    [InlineData("CSMR_ACCESS", "")]
    [InlineData("CSMR_SILO_TLS", " ")]
    [InlineData("CSMR_AUDIT", "\"\"")]
    [InlineData("CSMR_POSTGRES_FILE", "")]
    [InlineData("CSMR_REQUESTS_PER_SECOND", "")]
    [InlineData("CSMR_LOG", "loud")]
    [InlineData("CSMR_ROLE", "leader")]
    [InlineData("CSMR_SILO_PORT", "1e9")]
    [InlineData("CSMR_URLS", "http://locahost:8080")]
    [InlineData("CSMR_ADVERTISE", "0.0.0.0")]
    [InlineData("CSMR_OTLP", "collector")]
    [InlineData("CSMR_POSTGRES_FILE", "/nowhere/at/all")]
    [InlineData("CSMR_TLS", "/certificates")]
    [InlineData("CSMR_DRAIN_SECONDS", "5")]
    [InlineData("CSMR_NAME", "n1")]
    public void Read_WrongOrEmptyVariable_IsRefusedByItsName(string name, string value)
    {
        var refused = Read([], (name, value));
        Assert.Equal(StartException.Usage, refused!.ExitCode);
        Assert.StartsWith(name, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Read_Flag_ComesBeforeItsVariable() => Assert.Null(Read(["--access", "access.yaml"], ("CSMR_ACCESS", "")));

    /// <summary>As <c>docker run --env-file</c> hands over a file that was written for a shell, on Windows.</summary>
    [Fact]
    public void Read_QuotesAndLineEnds_AreNoPartOfAValue() =>
        Assert.Equal("/var/lib/csmr", CommandLine.Read([], static name => name == "CSMR_DATA" ? "\"/var/lib/csmr\"\r" : null).DataDirectory);

    [Theory]
    [InlineData("csmr_access", "CSMR_ACCESS")]
    [InlineData("Csmr_Access", "CSMR_ACCESS")]
    [InlineData("CSMR_ACESS", "CSMR_ACCESS")]
    [InlineData("CSMR_ACCESS_FILE", "CSMR_ACCESS")]
    [InlineData("CSMR_SERVER_ACCESS", "CSMR_ACCESS")]
    [InlineData("CSMR__ACCESS", "CSMR_ACCESS")]
    [InlineData("CSMRACCESS", "CSMR_ACCESS")]
    [InlineData("CSRM_ACCESS", "CSMR_ACCESS")]
    [InlineData("CSMR_SILOTLS", "CSMR_SILO_TLS")]
    [InlineData("CSMR_SILO_TLS_DIR", "CSMR_SILO_TLS")]
    [InlineData("CSMR_POSTGRESFILE", "CSMR_POSTGRES_FILE")]
    [InlineData("CSMR_AUDIT_LOG", "CSMR_AUDIT")]
    public void Check_NearlyASetting_IsRefused_UnlessTheSettingIsGiven(string name, string meant)
    {
        var variables = new Dictionary<string, string> { [name] = "x" };
        var refused = Assert.Throws<StartException>(() => CommandLine.CheckVariables([], variables));
        Assert.StartsWith($"{name} in the environment is no setting. Did you mean {meant}?", refused.Message, StringComparison.Ordinal);

        variables[meant] = "x";
        Assert.Equal([name], CommandLine.CheckVariables([], variables));
    }

    [Fact]
    public void Check_OtherVariables_AreToldOrNoneOfOurBusiness() => Assert.Equal(
        ["CSMR_COLOUR", "CSMR_URL"],
        CommandLine.CheckVariables([], new Dictionary<string, string>
        {
            ["CSMR_URL"] = "http://csmr:8080", ["CSMR_COLOUR"] = "red", ["CSMR_TOKEN"] = "t", ["CSMR_SILO_PORT"] = "1", ["PATH"] = "/bin", ["ACCESS"] = "all", ["CRMS_DATA"] = "d",
        }));

    [Theory]
    [InlineData("CSMR_URL")]
    [InlineData("CSMR_SERVER_NAME")]
    [InlineData("CSMR_TOKEN_FILE")]
    public void Variables_OfTheCommand_AreNoMisspeltSettings(string name) =>
        Assert.All(EnvironmentVariables.Unknown(new Dictionary<string, string> { [name] = "x" }, ["urls", "name"]), static variable => Assert.Null(variable.Meant));

    /// <summary>Kubernetes makes these for the services <c>csmr</c> and <c>csmr-gateway</c> of a namespace.</summary>
    [Fact]
    public void ServiceLinks_AreNoSettings()
    {
        var links = new Dictionary<string, string>
        {
            ["CSMR_SERVICE_HOST"] = "10.0.0.1",
            ["CSMR_SERVICE_PORT"] = "80",
            ["CSMR_SERVICE_PORT_HTTP"] = "80",
            ["CSMR_PORT"] = "tcp://10.0.0.1:80",
            ["CSMR_PORT_80_TCP"] = "tcp://10.0.0.1:80",
            ["CSMR_PORT_80_TCP_PROTO"] = "tcp",
            ["CSMR_PORT_80_TCP_PORT"] = "80",
            ["CSMR_PORT_80_TCP_ADDR"] = "10.0.0.1",
            ["CSMR_GATEWAY_SERVICE_HOST"] = "10.0.0.2",
            ["CSMR_GATEWAY_PORT"] = "tcp://10.0.0.2:80",
            ["CSMR_SILO_PORT"] = "udp://10.0.0.3:80",
        };
        Assert.Empty(CommandLine.CheckVariables([], links));
        Assert.Equal(CommandLine.Read([], static _ => null), CommandLine.Read([], links.GetValueOrDefault));
    }

    private static StartException? Read(string[] arguments, params (string Name, string Value)[] variables) =>
        Record.Exception(() => CommandLine.Read(arguments, name => Array.Find(variables, variable => variable.Name == name).Value)) as StartException;
}
