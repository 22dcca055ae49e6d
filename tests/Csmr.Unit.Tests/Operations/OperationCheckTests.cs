using System.Reflection;
using Csmr.Composition.Compiling;
using Csmr.Services;
using Csmr.Unit.Tests.Entities;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Operations;

namespace Csmr.Unit.Tests.Operations;

/// <summary>What the author of a wrong operation, or of a wrong manifest for it, is told.</summary>
public sealed class OperationCheckTests(OperationCheckTests.Written written) : IClassFixture<OperationCheckTests.Written>
{
    private const string Head = """
        #nullable enable
        using System; using System.Collections.Generic; using System.ComponentModel.DataAnnotations; using Csmr.Entities;

        """;

    private const string Entity = "[Creates, Entity] public class Jar { public long N; public long Take([Range(1, 9)] long n) => N -= n; }";

    [Theory]
    [InlineData("(int n) { }", "needs a parameter of an entity's class")]
    [InlineData("(Jar a, EntityContext c) { }", "Take an OperationContext")]
    [InlineData("(Jar a, Dictionary<string, Jar> more) { }", "has a Jar inside 'more'")]
    [InlineData("(Jar a, [MaxLength(64)] Jar[] more) { }", "64 entities at most")]
    [InlineData("([Home] Jar a, [Home] Jar b) { }", "wrong [Home]")]
    [InlineData("([FixedKey(\"\")] Jar a) { }", "wrong [FixedKey] at 'a'")]
    [InlineData("(Jar a, [FixedKey(\"k\")] string b) { }", "its class has no [Entity]")]
    [InlineData("(ref Jar a) { }", "cannot be sent as JSON")]
    [InlineData("(Jar a) { } public static void Run(Jar a, int n) { }", "Two operations would be named 'run'")]
    [InlineData("(OperationContext c, Jar a) => c.For(a).CallLater(\"Tak\", default);", "CallLater names 'Tak'")]
    [InlineData("(Jar a) => a.N = DateTime.UtcNow.Ticks;", "Ops.Run uses DateTime.UtcNow")]
    [InlineData("(Jar a) => a.N = ++_count; static int _count;", "uses the static field")]
    public void WrongOperation_RefusesItsEntity(string method, string message)
    {
        var refusal = Assert.Throws<MachineCatalogException>(() => MachineAssemblies.GetEntity(written.Find(method)));
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Operation_InAnotherProjectThanAllItsEntities_IsToldWhereToGo()
    {
        using var folder = new BuildFolder();
        var source = Head + "[Operations] public static class Ops { public static void Run(Jar a) { } }";
        var program = Build.LoadToCompare(folder.Compile("Program", source, libraries: folder.Compile("Jars", Head + Entity)));
        var refusal = Assert.Throws<MachineCatalogException>(() => OperationClasses.Read(program.GetType("Ops")!));
        Assert.EndsWith("Move its class into Jars.", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Manifest_WithoutOneServiceForEachEntity_GetsTheAdvice()
    {
        AssertFinding("{a: {machine: coffer}}", "fees", "add a service with 'machine: strongbox'");
        AssertFinding("{a: {machine: coffer}, b: {machine: coffer}}", "tellers", "[InService(\"a\")]");
        AssertFinding("{tellers: {machine: coffer}}", "tellers", "shares the name 'tellers'");
        AssertFinding("{a: {machine: coffer}}", "a", "the operations of class 'tellers' are not used");
        AssertFinding("{a: {machine: coffer}}", "teller", "'tellers'");

        static void AssertFinding(string services, string exposed, string text)
        {
            var yaml = $"apiVersion: csmr/v3\nkind: Composition\nmetadata: {{name: x}}\nservices: {services}\nexpose: [{exposed}]";
            var source = ManifestSources.FromText("x", yaml, static () => [typeof(Coffer).Assembly]);
            var findings = ManifestCompiler.Compile(source, ShippedMachines.Catalog).Findings;
            Assert.Contains(text, string.Join('\n', findings), StringComparison.Ordinal);
        }
    }

    /// <summary>Has an entity and a class with the method <c>Run</c> for the first text in each row of the theories.</summary>
    public sealed class Written : IDisposable
    {
        private readonly BuildFolder _folder = new();
        private readonly List<string> _methods;
        private readonly Assembly _build;

        public Written()
        {
            var rows = typeof(OperationCheckTests).GetMethods().SelectMany(static test => test.GetCustomAttributes<InlineDataAttribute>());
            _methods = [.. rows.Select(static row => (string)row.Data[0]!)];
            var classes = _methods.Select(static (method, at) => $$"""
                namespace N{{at}}
                {
                    {{Entity}}
                    [Operations] public static class Ops { public static void Other(Jar a) { } public static void Run{{method}} }
                }
                """);
            _build = Build.LoadToCompare(_folder.Compile("Written", Head + string.Join('\n', classes)));
        }

        public Type Find(string method) => _build.GetType($"N{_methods.IndexOf(method)}.Jar")!;

        public void Dispose() => _folder.Dispose();
    }
}
