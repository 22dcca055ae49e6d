using Csmr.Harness;

namespace Csmr.Deploy.Tests;

/// <summary>
/// <c>docker run -p 8080:8080 IMAGE</c> without a container engine: what the Dockerfile publishes, in a folder of root's, with its user, variables and entry point, in a network of its own.
/// </summary>
[Trait("Long", "packages")]
public sealed class ImageRunTests
{
    private const string Address = "192.0.2.7"; // for documents: nobody has it outside this network
    private static readonly string[] Lines = File.ReadAllText(Repository.At("Dockerfile")).Replace("\\\n", "", StringComparison.Ordinal).Split('\n');

    [Fact]
    public async Task Image_OnlyIfItIsOpened_AnswersFromOutsideAndKeepsItsData()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a network namespace needs root");
        using var folder = new TemporaryDirectory();
        var (app, data) = (folder.Sub("app"), folder.Sub("data"));
        await Tool.BuildAsync(
            "dotnet", "publish", Repository.At("src", "Csmr.Server"), "--no-build", "-c", Repository.Configuration,
            "-o", app, "-v", "quiet", "--nologo");
        await Tool.BuildAsync(Repository.At("scripts", "compile-ahead"), app);
        var user = Value("USER ").Split(':')[0];
        await Tool.RunAsync("chmod", "755", folder.Path);
        await Tool.RunAsync("install", "--directory", $"--owner={user}", data);

        string Here(string text) => text.Replace("/var/lib/csmr", data, StringComparison.Ordinal).Replace("/app", app, StringComparison.Ordinal);
        var variables = Lines.Where(static line => line.StartsWith("ENV ", StringComparison.Ordinal))
            .SelectMany(static line => line[4..].Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(static variable => variable.Split('=', 2))
            .ToDictionary(static variable => variable[0], variable => Here(variable[1]), StringComparer.Ordinal);
        var container = new Place
        {
            Environment = variables,
            Wrapper =
            [
                "unshare", "--net", "sh", "-c",
                $"ip link set lo up && ip address add {Address}/32 dev lo && exec setpriv --reuid={user} --regid={user} --clear-groups --no-new-privs \"$0\" \"$@\"",
            ],
        };
        OwnedProcess Run(params string[] flags) =>
            OwnedProcess.Start([Here(Value("ENTRYPOINT ").Trim('[', ']', '"')), .. flags], container, Here(Value("WORKDIR ")));
        await using (var closed = Run())
        {
            Assert.Equal(2, await closed.WaitForExitAsync(TimeSpan.FromMinutes(2)));
            Assert.Contains("give --open rest", closed.Output, StringComparison.Ordinal);
        }

        async Task<string> CallAsync(string path, string body)
        {
            await using var server = Run("--open", "rest");
            string[] outside = ["nsenter", $"--net=/proc/{server.Id}/ns/net", "curl", "--silent", "--fail", "--max-time", "10"];
            var isReady = await Wait.UntilAsync(
                TimeSpan.FromMinutes(2),
                async () => !server.HasExited && await AnswersAsync([.. outside, $"http://{Address}:8080/health/ready"]),
                TestContext.Current.CancellationToken);
            Assert.True(isReady, server.Output);

            // The server answers before it prints how to call it.
            Assert.True(
                await Wait.UntilAsync(
                    TimeSpan.FromSeconds(20),
                    () => Task.FromResult(server.Output.Contains("curl -s http://localhost:8080/v1/put", StringComparison.Ordinal)),
                    TestContext.Current.CancellationToken),
                server.Output);
            var answer = await Tool.RunAsync([.. outside, $"http://{Address}:8080{path}", "-H", "Content-Type: application/json", "-d", body]);
            server.Signal(OwnedProcess.SignalTerminate);
            Assert.Equal(0, await server.WaitForExitAsync(TimeSpan.FromMinutes(1)));
            return answer;
        }

        Assert.Contains("\"result\":true", await CallAsync("/v1/put", """{"key":"banana","value":"yellow"}"""), StringComparison.Ordinal);

        // Another container with the volume of the first one.
        Assert.Equal(Value("VOLUME "), container.Environment["CSMR_DATA"].Replace(data, "/var/lib/csmr", StringComparison.Ordinal));
        Assert.Contains("\"result\":\"yellow\"", await CallAsync("/v1/get", """{"key":"banana"}"""), StringComparison.Ordinal);
    }

    private static string Value(string instruction) => Lines.Last(line => line.StartsWith(instruction, StringComparison.Ordinal))[instruction.Length..].Trim();

    private static async Task<bool> AnswersAsync(string[] command)
    {
        try
        {
            await Tool.RunAsync(command);
            return true;
        }
        catch (HarnessException)
        {
            return false;
        }
    }
}
