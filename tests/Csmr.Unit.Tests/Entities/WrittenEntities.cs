using System.Reflection;
using Csmr.TestKit.Machines;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities;

/// <summary>
/// Makes an entity of the first text in each row of a class's theories. The text is the body of the method <c>Run(int n)</c>, and then
/// further members. The compiler writes other code for Debug than for Release, so there is an entity for each.
/// </summary>
public sealed class WrittenEntities<TTests> : IDisposable
{
    private const string Head = """
        #define DEBUG
        using System; using System.Buffers; using System.Collections.Frozen; using System.Collections.Generic;
        using System.Collections.Immutable; using System.ComponentModel.DataAnnotations; using System.Diagnostics;
        using System.Globalization; using System.IO; using System.Linq; using System.Numerics; using System.Security.Cryptography;
        using System.Text; using System.Text.Json; using System.Text.Json.Nodes; using System.Text.Json.Serialization;
        using System.Text.RegularExpressions; using System.Xml.Linq; using Csmr.Entities;
        public sealed class Stamp { public Guid Id { get; } = Guid.NewGuid(); }
        public sealed class Box { public int N; public List<int> Items = []; public int Next() => ++N; }
        file static class OfFile { public static int Count; }

        """;

    private readonly BuildFolder _folder = new();
    private readonly List<string> _bodies;
    private readonly Assembly[] _builds;

    public WrittenEntities()
    {
        var rows = typeof(TTests).GetMethods().SelectMany(static test => test.GetCustomAttributes<InlineDataAttribute>());
        _bodies = [.. rows.Select(static row => (string)row.Data[0]!)];
        var classes = _bodies.Select(static (body, at) =>
            $"[Creates, Entity(StepsMax = 20_000_000, BytesMax = 1 << 20)] "
            + $"public sealed class E{at} {{ int _n; public object Run(int n) {body} }}");
        var source = Head + string.Join('\n', classes);
        _builds =
        [
            Build.LoadToCompare(_folder.Compile("Debug", source)),
            Build.LoadToCompare(_folder.Compile("Release", source, isOptimized: true)),
        ];
    }

    public IEnumerable<EntityType> Of(string body) =>
        _builds.Select(build => MachineAssemblies.ReadEntity(build.GetType($"E{_bodies.IndexOf(body)}")!));

    /// <summary>Checks the JSON that <c>Run(3)</c> returns.</summary>
    public void AssertResult(string body, string json) => Assert.All(Of(body), type =>
    {
        var outcome = new MachineUnderTest(type).Call("run", ("key", "k"), ("n", 3)).Outcome;
        Assert.Equal(json, outcome.IsDone ? outcome.Fields[0].ToString() : outcome.Message);
    });

    public void Dispose() => _folder.Dispose();
}
