using System.Text;
using System.Text.RegularExpressions;
using Csmr.Administration.Status;
using Csmr.Cli;
using Csmr.Harness;
using Csmr.Unit.Tests.Composition;

namespace Csmr.Unit.Tests.Cli;

/// <summary>Calls of operations: what is typed, what is sent, and what is shown.</summary>
public sealed partial class CallCommandTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: all, version: 1}
        services: {store: {machine: kv}, locks: {machine: lock}, jobs: {machine: queue}}
        expose: [store, locks, jobs]
        """;

    private const string Stored = """{"result":true,"version":7}""";

    /// <summary>The answer to <c>GET /v1/operations</c>.</summary>
    internal static readonly (string Status, string Body) Operations = ("200 OK", Encoding.UTF8.GetString(OperationsJson.Describe(ShippedCompiler.CompileText(Manifest).Plan!)));

    [Fact]
    public async Task Wait_ForAConditionWithANamedRefusal_GoesOn()
    {
        var notMet = ("409 Conflict\r\nCsmr-Unwanted: true", """{"title":"Refused","code":"busy","outcome":"not-done"}""");

        var (code, _, error, requests) =
            await GatewayDouble.RunAsync("", [Operations, notMet, ("200 OK", Stored)], "call", "acquire", "key=a", "--wait");

        Assert.Equal((ExitCode.Good, "", 3), (code, error, requests.Count));
    }

    [Theory]
    [InlineData("5", "5")]
    [InlineData("-5", "-5")]
    [InlineData("1.50", "1.50")]
    [InlineData("true", "true")]
    [InlineData("red", "\"red\"")]
    [InlineData("two  words", "\"two  words\"")]
    [InlineData("007", "\"007\"")]
    [InlineData("", "\"\"")]
    [InlineData("a=b", "\"a=b\"")]
    [InlineData("grün", "\"grün\"")]
    [InlineData("@@angular", "\"@angular\"")]
    [InlineData("\"5\"", "\"5\"")]
    [InlineData("""{"colour": "red"}""", """{"colour": "red"}""")]
    [InlineData("5", "\"5\"", "--text")]
    [InlineData("@angular", "\"@angular\"", "--text")]
    [InlineData("{not json", "\"{not json\"", "--text")]
    public async Task Put_AnyValue_IsSentAsItIsMeant(string typed, string sent, params string[] options)
    {
        var (code, output, error, requests) = await GatewayDouble.RunAsync("", [Operations, ("200 OK", Stored)], ["put", "@key", typed, .. options]);

        Assert.Equal((ExitCode.Good, "version 7\n", ""), (code, output, error));
        Assert.StartsWith("POST /v1/services/store/put ", requests[1], StringComparison.Ordinal);
        Assert.EndsWith($$"""{"key":"@key","value":{{sent}}}""", requests[1], StringComparison.Ordinal);
        Assert.Contains("Idempotency-Key: ", requests[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("acquire", """{"key":"5","leaseSeconds":30}""", "key=5", "leaseSeconds=30")]
    [InlineData("ACQUIRE", """{"key":"a b"}""", "key=a b")]
    [InlineData("abandon", """{"queue":"a","job":1,"token":2,"countAttempt":false}""", "queue=a", "job=1", "token=2", "countAttempt=False")]
    public async Task Call_Arguments_HaveTheirDeclaredTypes(string operation, string sent, params string[] arguments)
    {
        var (code, _, error, requests) = await GatewayDouble.RunAsync("", [Operations, ("200 OK", """{"result":true}""")], ["call", operation, .. arguments]);

        Assert.Equal((ExitCode.Good, ""), (code, error));
        Assert.EndsWith(sent, requests[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("hello\n", "\"hello\"")]
    [InlineData("two\r\nlines\r\n", "\"two\\r\\nlines\"")]
    [InlineData("\ufeff{\"a\": 1}\n", "{\"a\": 1}")]
    [InlineData("", "\"\"")]
    public async Task Value_OfAFileOrTheInput_IsTheText(string content, string sent)
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Sub("value.txt"), content, TestContext.Current.CancellationToken);
        var (_, _, _, ofFile) = await GatewayDouble.RunAsync("", [Operations, ("200 OK", Stored)], "put", "a", $"@{folder.Sub("value.txt")}");
        var (_, _, _, ofInput) = await GatewayDouble.RunAsync("", [Operations, ("200 OK", Stored)], isTerminal: false, Encoding.UTF8.GetBytes(content), ["call", "put", "key=a", "value=@-"]);

        Assert.EndsWith($$"""{"key":"a","value":{{sent}}}""", ofFile[1], StringComparison.Ordinal);
        Assert.EndsWith($$"""{"key":"a","value":{{sent}}}""", ofInput[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("the cluster has no operation 'putt'; did you mean 'put'?", "call", "putt")]
    [InlineData("there is no argument 'kee'; did you mean 'key'?", "call", "put", "kee=a", "value=1")]
    [InlineData("argument 'value' is missing", "call", "put", "key=a")]
    [InlineData("argument 'leaseSeconds' is a string, but must be a long", "call", "acquire", "key=a", "leaseSeconds=soon")]
    [InlineData("'apple' is no argument. Write name=value, in quotes if the value has spaces. The arguments are key.", "call", "get", "apple")]
    [InlineData("argument 'key' is given twice", "call", "get", "key=a", "key=b")]
    [InlineData("the cluster has no service 'lock'; did you mean 'locks'?", "get", "a", "--service", "lock")]
    [InlineData("service 'locks' has no operation 'get'; service 'store' has it", "get", "a", "--service", "locks")]
    [InlineData("value is not JSON: line 1, character 8: remove the comma before '}'. To send it as a text, add --text.", "put", "a", """{"b":1,}""")]
    [InlineData("the file 'nowhere' cannot be read: there is no such file. If '@nowhere' is the value itself, write '@@nowhere'.", "put", "a", "@nowhere")]
    [InlineData("the value of value, 'red\\r', ends with a carriage return", "put", "a", "red\r")]
    [InlineData("the value of key, 'a\\r', ends with a carriage return", "get", "a\r")]
    [InlineData("step 2 (put): argument 'value' is missing", "transaction", "delete", "key=a", "and", "put", "key=b")]
    [InlineData("a step is missing.", "transaction", "delete", "key=a", "and")]
    [InlineData("'key=a' stands where an operation is expected.", "transaction", "key=a")]
    public async Task Call_CannotBeMeant_IsRefusedBeforeItIsSent(string expected, params string[] command)
    {
        var (code, output, error, requests) = await GatewayDouble.RunAsync("", [Operations], command);

        Assert.Equal((ExitCode.Usage, ""), (code, output));
        Assert.StartsWith($"csmr: {expected}", error, StringComparison.Ordinal);
        Assert.Single(requests);
    }

    [Fact]
    public async Task Get_Text_IsUnchangedInAFile_AndHarmlessAtATerminal()
    {
        (string, string)[] answers = [Operations, ("200 OK", """{"result":"a\u001b[31m\tb\nc","version":1}""")];
        var (code, inFile, _, _) = await GatewayDouble.RunAsync("", answers, "get", "a");
        var (_, atTerminal, _, _) = await GatewayDouble.RunAsync("", answers, isTerminal: true, input: null, ["get", "a"]);

        Assert.Equal((ExitCode.Good, "a\u001b[31m\tb\nc\n"), (code, inFile));
        Assert.Equal("a\\u001b[31m\tb\nc\n", atTerminal);
    }

    /// <summary>Scripts read the exit code, as of <c>test</c>.</summary>
    [Theory]
    [InlineData("""{"result":null,"version":null}""", ExitCode.Bad, "", "csmr: the key 'a' does not exist\n", "get", "a")]
    [InlineData("""{"result":null,"version":null}""", ExitCode.Bad, "{\"result\":null,\"version\":null}\n", "", "get", "a", "--json")]
    [InlineData("""{"result":false,"version":3}""", ExitCode.Good, "false\n", "", "get", "a")]
    [InlineData("""{"result":false,"version":null}""", ExitCode.Bad, "", "csmr: the key 'a' does not exist\n", "delete", "a")]
    [InlineData("""{"result":true,"version":3}""", ExitCode.Good, "deleted\n", "", "delete", "a")]
    [InlineData("""{"result":false,"token":null,"expiresAtMs":null}""", ExitCode.Bad, "false\n", "", "call", "acquire", "key=a")]
    [InlineData("""{"result":true,"token":3,"expiresAtMs":null}""", ExitCode.Good, "result  true\ntoken   3\n", "", "call", "acquire", "key=a")]
    [InlineData("""{"result":[{"key":"a","value":"\u001b","version":1},{"key":"bc","value":{},"version":2}],"next":"d"}""", ExitCode.Good, "key  value   version\na    \\u001b  1\nbc   {}      2\n\nnext  d\n", "", "call", "range")]
    public async Task Answer_IsShown_AndDecidesAboutTheExitCode(string answer, int expected, string output, string error, params string[] command)
    {
        var result = await GatewayDouble.RunAsync("", [Operations, ("200 OK", answer)], command);

        Assert.Equal((expected, output, error), (result.Code, result.Output, result.Error));
    }

    /// <summary>The first wait finds nothing. The answer to the second one is lost.</summary>
    [Fact]
    public async Task WaitingTake_WhoseAnswerIsLost_IsRepeatedWithItsKey()
    {
        var (code, _, _, requests) = await GatewayDouble.RunAsync(
            "", [Operations, ("200 OK", """{"result":null}"""), ("", ""), ("200 OK", """{"result":3}""")], "call", "take", "queue=mail", "--wait");

        var keys = requests.Skip(1).Select(static request => Key().Match(request).Value).ToArray();
        Assert.Equal((ExitCode.Good, keys[1]), (code, keys[2]));
        Assert.NotEqual(keys[0], keys[1]);
    }

    /// <summary>A leader fails over while the command runs.</summary>
    [Fact]
    public async Task Put_ClusterIsAwayForAMoment_IsRepeatedWithItsKey()
    {
        var (code, output, error, requests) = await GatewayDouble.RunAsync(
            "",
            [Operations, ("503 Service Unavailable", """{"title":"Unavailable","outcome":"not-done"}"""), ("504 Gateway Timeout", """{"title":"Outcome unknown","outcome":"unknown"}"""), ("200 OK", Stored)],
            "put",
            "a",
            "1");

        Assert.Equal((ExitCode.Good, "version 7\n", ""), (code, output, error));
        Assert.Single(requests.Skip(1).Select(static request => Key().Match(request).Value).Distinct());
    }

    [Theory]
    [InlineData("get", "a")]
    [InlineData("delete", "a")]
    [InlineData("watch", "a", "--json")]
    public async Task Connection_IsLost_IsRepeated(params string[] command)
    {
        var (_, output, _, requests) = await GatewayDouble.RunAsync(
            "",
            [Operations, ("", ""), ("200 OK", """{"result":true,"version":1}"""), .. command[0] == "watch" ? [("403 Forbidden", "{}")] : Array.Empty<(string, string)>()],
            command);

        Assert.NotEmpty(output);
        Assert.Equal(command[0] == "watch" ? 4 : 3, requests.Count);
    }

    /// <summary>The gateway warns each caller with a key about earlier attempts. Here the command has made the key itself.</summary>
    [Theory]
    [InlineData("csmr: Forbidden: no role.\n", "put", "a", "1")]
    [InlineData("csmr: Forbidden: no role. If an earlier attempt with the same key …\n", "put", "a", "1", "--key", "order-7")]
    public async Task Warning_AboutEarlierAttempts_IsForCallersWithAKey(string expected, params string[] command)
    {
        var (code, _, error, _) = await GatewayDouble.RunAsync(
            "", [Operations, ("403 Forbidden", """{"title":"Forbidden","detail":"no role. If an earlier attempt with the same key …","outcome":"not-done"}""")], command);

        Assert.Equal((ExitCode.Bad, expected), (code, error));
    }

    [Fact]
    public async Task Put_OutcomeStaysUnknown_SaysHowToRepeatIt()
    {
        var (code, _, error, requests) = await GatewayDouble.RunAsync("", [Operations, ("504 Gateway Timeout", """{"title":"Outcome unknown","detail":"why","outcome":"unknown"}""")], "put", "a", "1", "--timeout", "1");

        Assert.Equal(ExitCode.Unknown, code);
        Assert.EndsWith($" To retry the command safely, add --key {Key().Match(requests[1]).Groups["key"].Value}\n", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transaction_TypedSteps_AreSentWithTheirValuesApart()
    {
        var (code, output, error, requests) = await GatewayDouble.RunAsync(
            "",
            [Operations, ("200 OK", """{"result":{"cas":{"result":true,"version":2},"put":{"result":true,"version":3}}}""")],
            "transaction", "cas", "key=a", "value=$in.b", "expectedVersion=1", "and", "put", "key=b", "value=2");

        Assert.Equal((ExitCode.Good, "cas  {\"result\":true,\"version\":2}\nput  {\"result\":true,\"version\":3}\n", ""), (code, output, error));
        Assert.StartsWith("POST /v1/transactions ", requests[1], StringComparison.Ordinal);
        Assert.EndsWith(
            """{"in":{"cas-key":"a","cas-value":"$in.b","cas-expectedVersion":1,"put-key":"b","put-value":2},"steps":["""
            + """{"id":"cas","call":"cas","with":{"key":"$in.cas-key","value":"$in.cas-value","expectedVersion":"$in.cas-expectedVersion"},"require":"$cas.result"},"""
            + """{"id":"put","call":"put","with":{"key":"$in.put-key","value":"$in.put-value"},"require":"$put.result"}]}""",
            requests[1],
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watch_PrintsEachState_UntilTheGatewayRefuses()
    {
        var (code, output, error, _) = await GatewayDouble.RunAsync(
            "",
            [
                Operations,
                ("200 OK", """{"result":[{"key":"a/1","value":"x\ny","version":1}],"next":null}"""),
                ("200 OK", """{"result":[{"key":"a/1","value":"x\ny","version":1},{"key":"a/2","value":{},"version":2}],"next":null}"""),
                ("200 OK", """{"result":[{"key":"a/2","value":{},"version":2}],"next":null}"""),
                ("403 Forbidden", """{"title":"Forbidden","detail":"no role","outcome":"not-done"}"""),
            ],
            "watch",
            "a/",
            "--prefix");

        Assert.Equal((ExitCode.Bad, "a/1 = x\\ny\na/2 = {}\na/1 does not exist\n", "csmr: Forbidden: no role\n"), (code, output, error));
    }

    [GeneratedRegex("Idempotency-Key: (?<key>[0-9a-f-]{36})\r\n", RegexOptions.ExplicitCapture)]
    private static partial Regex Key();
}
