using System.Text;
using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;

namespace Csmr.Unit.Tests.Composition;

/// <summary>Operations that callers make up are compiled like those of a manifest, and errors name the place in the caller's text.</summary>
public sealed class TransactionCompilerTests
{
    private static readonly TransactionCompiler Orders = new(Sample("orders"));
    private static readonly TransactionCompiler Sharded = new(Sample("sharded"));

    [Fact]
    public void Transaction_IsAtomic_AndAnswersUnderTheIdsOfItsSteps()
    {
        var operation = Compile(Orders, """{"steps":[{"id":"a","call":"acquire","with":{"key":"door","owner":"w1"}},{"call":"put","with":{"key":"k","value":[1,"x"]}}]}""");

        Assert.Equal((Consistency.Atomic, UndoRule.Undo, OperationAccess.Update), (operation.Consistency, operation.OnRefusal, operation.Access));
        Assert.Equal(["a", "put"], operation.Steps.Select(static step => step.Id));
        Assert.Equal("result", Assert.Single(operation.Fields).Name);
        Assert.Equal(["a", "put"], operation.Fields[0].Type.Fields.Select(static field => field.Name));
        Assert.Equal(["result", "token", "expiresAtMs"], operation.Fields[0].Type.Fields[0].Type.Fields.Select(static field => field.Name));
        Assert.Equal("""[1,"x"]""", Constant(operation, 1, 1).ToString());
    }

    /// <summary>They may hold anything, as the values of a prepared statement.</summary>
    [Theory]
    [InlineData("\"$a.token\"", "\"$a.token\"")]
    [InlineData("\"{$in.other} $$\"", "\"{$in.other} $$\"")]
    [InlineData("{\"$plus\":[1,2]}", "{\"$plus\":[1,2]}")]
    [InlineData("[\"$in.other\"]", "[\"$in.other\"]")]
    [InlineData("9", "9")]
    [InlineData("1.50", "1.50")]
    [InlineData("12345678901234567890", "12345678901234567890")]
    public void ValuesUnderIn_AreNeverReadAsExpressions(string given, string expected)
    {
        var operation = Compile(Sharded, $$$"""{"in":{"v":{{{given}}},"other":1},"steps":[{"id":"a","call":"get","with":{"key":"a"}},{"id":"b","call":"put","with":{"key":"b","value":"$in.v"}}],"return":"$in.other"}""");

        Assert.Equal(expected, Constant(operation, 1, 1).ToString());
    }

    [Fact]
    public void Steps_ReferToResults_AndTakeArgumentsOfTheSameName()
    {
        var operation = Compile(Sharded, """{"in":{"key":"a"},"steps":[{"id":"a","call":"get"},{"id":"b","call":"put","with":{"key":"b","value":"$a.value"},"when":{"not":{"equals":["$a.value",null]}}}],"return":{"seen":"$a"}}""");

        Assert.Equal("a", Constant(operation, 0, 0).AsString());
        Assert.IsType<NotExpression>(operation.Steps[1].When);
        Assert.Equal("seen", Assert.Single(operation.Fields[0].Type.Fields).Name);
    }

    [Fact]
    public void Requirement_IsACondition_AndTellsLaterStepsWhatIsThere()
    {
        var operation = Compile(Sharded, """{"in":{"seen":7},"steps":[{"id":"a","call":"get","with":{"key":"a"},"require":{"equals":["$a.version","$in.seen"]}},{"call":"put","with":{"key":"b","value":"$a.version"}}]}""");

        Assert.True(operation.RollsStepsBack);
        Assert.IsType<EqualsExpression>(operation.Steps[0].Require);
        Assert.Null(operation.Steps[1].When);
    }

    [Fact]
    public void CompositeOperations_AreCalledWithTheirSteps_AndOnlyThoseOfGivenItemsCount()
    {
        var reads = string.Join(',', Enumerable.Range(0, 20).Select(static i => $$$"""{"id":"r{{{i}}}","call":"multi-get","with":{"keys":["a{{{i}}}","b"]}}"""));
        var operation = Compile(Sharded, $$$"""{"steps":[{{{reads}}}]}""");

        Assert.Equal(OperationAccess.Read, operation.Access);
        Assert.Equal(40, Destinations.Of(operation, []).Count(static group => group is not null));
    }

    [Theory]
    [InlineData("", "argument.missing", "steps")]
    [InlineData("[]", "argument.not-an-object", null)]
    [InlineData("""{"steps":{}}""", "argument.wrong-type", "steps")]
    [InlineData("""{"steps":[],"also":1}""", "argument.unknown", "also")]
    [InlineData("""{"steps":[{"call":"get","call":"put"}]}""", "argument.duplicate", "steps")]
    [InlineData("""{"steps":[{"call":"get"}],"in":[1]}""", "argument.wrong-type", "in")]
    [InlineData("""{"steps":[]}""", "CSMR0106", "steps")]
    [InlineData("""{"steps":["get"]}""", "CSMR0103", "steps[0]")]
    [InlineData("""{"steps":[{"call":"get","with":{"key":"a"}},{"with":{}}]}""", "CSMR0102", "steps[1]")]
    [InlineData("""{"steps":[{"call":"get","width":{}}]}""", "CSMR0101", "steps[0].width")]
    [InlineData("""{"steps":[{"call":"get","width":null}]}""", "CSMR0101", "steps[0].width")]
    [InlineData("""{"steps":[{"call":null}]}""", "CSMR0102", "steps[0]")]
    [InlineData("""{"steps":[{"call":"gett"}]}""", "CSMR1003", "steps[0].call")]
    [InlineData("""{"steps":[{"call":"early.get"}]}""", "CSMR1003", "steps[0].call")]
    [InlineData("""{"steps":[{"id":"in","call":"get"}]}""", "CSMR0105", "steps[0].id")]
    [InlineData("""{"steps":[{"call":"get","with":{"key":"a"}},{"call":"get","with":{"key":"b"}}]}""", "CSMR0202", "steps[1].call")]
    [InlineData("""{"steps":[{"call":"get","with":{"key":"a"}},{"call":"put","with":{"kee":"b","value":1}}]}""", "CSMR1004", "steps[1].with.kee")]
    [InlineData("""{"steps":[{"call":"put","with":{"key":"a"}}]}""", "CSMR1005", "steps[0].call")]
    [InlineData("""{"steps":[{"call":"get","with":{"key":7}}]}""", "CSMR1006", "steps[0].with.key")]
    [InlineData("""{"steps":[{"call":"get","with":{"key":""}}]}""", "CSMR1010", "steps[0].with.key")]
    [InlineData("""{"in":{"k":""},"steps":[{"call":"get","with":{"key":"$in.k"}}]}""", "CSMR1010", "steps[0].with.key")]
    [InlineData("""{"in":{"k":null},"steps":[{"call":"get","with":{"key":"$in.k"}}]}""", "CSMR1009", "steps[0].with.key")]
    [InlineData("""{"steps":[{"call":"get","with":{"key":"$in.k"}}]}""", "CSMR1007", "steps[0].with.key")]
    [InlineData("""{"steps":[{"call":"put","with":{"key":"a","value":{"deep":["$b"]}}},{"id":"b","call":"get","with":{"key":"b"}}]}""", "CSMR1007", "steps[0].with.value.deep[0]")]
    [InlineData("""{"steps":[{"call":"get","with":{"key":"a"}}],"return":{"x":"$b"}}""", "CSMR1007", "return.x")]
    [InlineData("""{"steps":[{"id":"a","call":"get","with":{"key":"a"}},{"call":"get","with":{"key":"{$a.version}"},"when":{"atLeast":["$a.version",1]}}]}""", "CSMR1206", "steps[1].with.key")]
    [InlineData("""{"steps":[{"id":"a","call":"get","with":{"key":"a"},"require":"$b.ok"},{"id":"b","call":"get","with":{"key":"b"}}]}""", "CSMR1007", "steps[0].require")]
    [InlineData("""{"steps":[{"id":"a","call":"get","with":{"key":"a"},"require":"$a.version"}]}""", "CSMR1006", "steps[0].require")]
    public void Error_HasItsCodeAndPlace(string text, string code, string? place)
    {
        Assert.False(Sharded.TryCompile(Encoding.UTF8.GetBytes(text), out _, out var problem));
        Assert.Equal((code, place), (problem.Code, problem.Argument));
        Assert.NotEmpty(problem.Message);
    }

    /// <summary>As clients send steps that are generated from the OpenAPI document.</summary>
    [Fact]
    public void NullMembers_OfAStep_AreAsIfNotGiven()
    {
        var operation = Compile(Sharded, """{"steps":[{"id":null,"call":"get","with":{"key":"a"},"when":null,"require":null,"onRefusal":null}],"in":null,"return":null}""");
        Assert.Equal("get", Assert.Single(operation.Steps).Id);
    }

    [Fact]
    public void KeyFromAResult_IsRefused_AlsoInAServiceWithOneGroup()
    {
        const string Text = """{"steps":[{"id":"a","call":"get","with":{"key":"a"}},{"id":"b","call":"acquire","with":{"key":"lock {$a.version}"},"when":{"atLeast":["$a.version",1]}}]}""";

        Assert.False(Orders.TryCompile(Encoding.UTF8.GetBytes(Text), out _, out var problem));
        Assert.Equal(("CSMR1206", "steps[1].call"), (problem.Code, problem.Argument));
    }

    [Fact]
    public void RemovedOperation_IsRefusedWithItsReason()
    {
        Assert.False(Orders.TryCompile("""{"steps":[{"call":"delete","with":{"key":"a"}}]}"""u8, out _, out var problem));
        Assert.Equal(("CSMR1011", "steps[0].call"), (problem.Code, problem.Argument));
        Assert.Contains("orders are cancelled", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void LimitsOfSize_AreKept()
    {
        Assert.Equal("CSMR1105", CodeOf(Steps(65, """{"id":"s#","call":"get","with":{"key":"k#"}}""")));
        Assert.NotNull(Compile(Sharded, Steps(64, """{"id":"s#","call":"get","with":{"key":"k#"}}""")));
        Assert.Equal("CSMR1105", CodeOf($$$"""{"steps":[{"call":"put","with":{"key":"a","value":[{{{string.Join(',', Enumerable.Repeat("0", 20_000))}}}]}}]}"""));
        Assert.Equal("argument.too-long", CodeOf($$$"""{"steps":[],"in":"{{{new string('x', TransactionCompiler.BytesMax)}}}"}"""));

        // Each reference repeats a large text.
        var large = $$$"""{"in":{"v":"{{{new string('x', 500_000)}}}"},"steps":[{"call":"put","with":{"key":"a","value":"{{{string.Concat(Enumerable.Repeat("{$in.v}", 1000))}}}"}}]}""";
        Assert.Equal("argument.too-long", CodeOf(large));
        var results = $$$"""{"steps":[{"id":"a","call":"get","with":{"key":"a"}},{"call":"put","with":{"key":"a","value":"{{{string.Concat(Enumerable.Repeat("{$a.value}", 33))}}}"}}]}""";
        Assert.Equal("CSMR1105", CodeOf(results));

        static string CodeOf(string text)
        {
            Assert.False(Sharded.TryCompile(Encoding.UTF8.GetBytes(text), out _, out var problem));
            return problem.Code;
        }
    }

    [Fact]
    public void MoreThanSixteenGroups_AreRefused()
    {
        var plan = ShippedCompiler.CompileText(
            "apiVersion: csmr/v3\nkind: Composition\nmetadata: {name: wide, version: 1}\nservices: {store: {machine: kv, partitions: {by: {get: key, put: key}, hash: {buckets: 256, groups: 40}}}}\nexpose: [store]\n").Plan!;

        Assert.False(new TransactionCompiler(plan).TryCompile(Encoding.UTF8.GetBytes(Steps(60, """{"id":"s#","call":"get","with":{"key":"k#"}}""")), out _, out var problem));
        Assert.Equal(("CSMR1105", "steps"), (problem.Code, problem.Argument));
        Assert.Contains("16", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Calls_AreFoundWithoutCompiling()
    {
        var called = Sharded.FindCalls("""{"steps":[{"call":"get"},{"call":"put","nonsense":1},{"call":"get"},{"call":"unknown"},7]}"""u8);
        Assert.Equal(["get", "put", null], called.Select(static one => one?.Name));
        Assert.Empty(Sharded.FindCalls("""{"steps":[{"call":"get","call":"put"}]}"""u8));
    }

    private static string Steps(int count, string step) =>
        $$$"""{"steps":[{{{string.Join(',', Enumerable.Range(0, count).Select(index => step.Replace("#", $"{index}", StringComparison.Ordinal)))}}}]}""";

    private static OperationPlan Compile(TransactionCompiler compiler, string text)
    {
        Assert.True(compiler.TryCompile(Encoding.UTF8.GetBytes(text), out var operation, out var problem), problem?.ToString());
        return operation;
    }

    private static Value Constant(OperationPlan operation, int step, int argument) => Assert.IsType<ConstantExpression>(operation.Steps[step].Arguments[argument]).Constant;

    private static Plan Sample(string name) => ShippedCompiler.Compile(Path.Combine(ShippedCompiler.Samples, $"{name}.yaml")).Plan!;
}
