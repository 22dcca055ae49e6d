using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Composition.Plans;
using Csmr.Mutation;
using Csmr.Services;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Released;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Released;

/// <summary>
/// A manifest of <c>csmr/v3</c> that was good for the latest release is good today, and means the same: explanation, offered operations,
/// and what gateways make of calls. It may offer more operations. Only a mistake that gave a wrong result is refused or stopped.
/// </summary>
public sealed partial class ReleasedManifestTests(ITestOutputHelper output)
{
    /// <summary>What explanations say in other words today.</summary>
    private static readonly (string Then, string Now)[] Reworded =
    [
        ("and so on, for each item that the client gives", "and the same for each further item of the client's list"),
        ("goes on where it is refused", "continues after a refusal"),
        ("taken back if a step is refused", "rolled back if a step is refused"),
    ];

    /// <summary>The mistakes in the released manifests, each mended by its step of the changelog.</summary>
    private static readonly (string File, string Then, string Now)[] Mended =
    [
        ("shop-step.yaml", "maximum: $o.value.limit", "maximum: {$first: [$o.value.limit, 1000000]}"),
    ];

    private const int CallsPerOperation = 3;
    private static readonly int Variants = FurtherSeeds.Times(200);

    [Fact]
    [Trait("Long", "system")]
    public void GoodManifests_OfTheRelease_MeanTheSame() => Assert.All(CompareAll(new Build(), ReleasedFiles.Latest), Assert.Fail);

    /// <summary>
    /// In a rolling upgrade, a retry may come to a gateway of the other build. The release reads <c>csmr/v1</c> and <c>csmr/v2</c> in its
    /// own way. If both tries reach the same groups with the same id, these groups execute only one.
    /// </summary>
    [Theory]
    [InlineData("csmr/v1")]
    [InlineData("csmr/v2")]
    [Trait("Long", "system")]
    public void Retry_WithAnEarlierHeader_ReachesTheSameGroups(string header)
    {
        var compared = 0;
        foreach (var file in Files(ReleasedFiles.Latest))
        {
            if (TryCompile(BuildContext.OfRelease(ReleasedFiles.Latest), file, Read, out _) is { } then)
            {
                var difference = CompareCalls(new Build().Compile(file, Read), then, Build.CompilePlan(file, Read), onlyGroups: true);
                Assert.True(difference is "", $"{file}: {difference}");
                compared++;
            }
        }

        Assert.InRange(compared, 10, int.MaxValue);

        string Read(string path) => ReadMended(path).Replace("csmr/v3", header, StringComparison.Ordinal);
    }

    /// <summary>The test of the test: <c>kv</c> gains an operation at the next level.</summary>
    [Theory]
    [Trait("Long", "defects")]
    [InlineData("", null)]
    [InlineData("Replaces = \"expiry\",", "expiry")]
    public void NewOperation_IsOffered_ButMustNotChangeAReleasedOne(string member, string? difference)
    {
        const string Listed = "OnExpiries => [Touch, ";
        var added = $$"""new(Expiry.Definition with { Name = "age", {{member}} Since = Levels.Newest }) { Apply = ShowExpiry }, """;
        var mutant =
            new Mutant("gain", "", [], [], [new MutantEdit("src/Csmr.Services/KeyValue/KvOperations.Expiry.cs", Listed, Listed + added)]);
        var changed = BuildContext.OfToday("Csmr.Services", new MutantCompiler(typeof(ShippedMachines).Assembly).Compile(mutant));
        var differences = CompareAll(changed, ReleasedFiles.Latest);
        if (difference is not null)
        {
            Assert.Contains(differences, found => found.Contains(difference, StringComparison.Ordinal));
            return;
        }

        Assert.Empty(differences);
        Assert.Contains("\nage(", Explain("services.yaml"), StringComparison.Ordinal);

        string Explain(string file) => changed.Compile(Path.Combine(ReleasedFiles.Latest.Manifests, file), File.ReadAllText).Explanation;
    }

    /// <summary>Good manifests are changed in small ways, and compared where the release takes them.</summary>
    [Fact]
    [Trait("Long", "seeds")]
    public void Variants_OfGoodManifests_MeanTheSame()
    {
        var release = ReleasedFiles.Latest;
        var released = BuildContext.OfRelease(release);
        var today = new Build();
        var variants = new ManifestVariants([.. Files(release).Select(ReadMended)]);
        var file = Path.Combine(release.Manifests, "variant.yaml");
        var good = 0;
        for (var seed = FurtherSeeds.First; seed < FurtherSeeds.First + (ulong)Variants; seed++)
        {
            var text = variants.Next(new SimulationRandom(seed));
            var difference = Compare(today, released, file, path => path == file ? text : null);
            if (difference is not (null or "") && BreaksARule(today, released, file, path => path == file ? text : null))
            {
                continue;
            }

            good += difference is null ? 0 : 1;
            Assert.True(difference is null or "", $"seed {seed}: {difference}\n{text}");
        }

        output.WriteLine($"{good} of {Variants} variants are good");
        Assert.InRange(good, Variants / 4, Variants);
    }

    /// <summary>Whether a variant has a mistake that the releases up to 1.3.0 let pass, and that is refused or stopped today.</summary>
    private static bool BreaksARule(IBuild today, IBuild released, string path, Func<string, string?> readText)
    {
        if (TryCompile(today, path, readText, out var refusal) is not { } now)
        {
            return refusal.Contains(" error ", StringComparison.Ordinal) && !OtherError().IsMatch(refusal);
        }

        var then = released.Compile(path, readText);
        var plan = Build.CompilePlan(path, readText);
        var offered = new ReleasedPart(now, then);
        var steps = plan.Operations.SelectMany(static operation => operation.Steps).ToArray();
        var guards = steps.SelectMany(static step => step.Operation.Parameters.Zip(step.Arguments)).Where(static one => one.First.IsGuard);
        return Array.Exists(steps, static step => step.Checks.Count > 0)
            || guards.Any(static one => one.Second is CastExpression { IsRequired: true })
            || offered.Explanation.AsSpan().Count("requires ") > then.Explanation.AsSpan().Count("requires ")
            || plan.Operations.Any(operation => IgnoredAnArgument(operation, then));
    }

    /// <summary>Whether an operation of a manifest offered an argument that it does not use.</summary>
    private static bool IgnoredAnArgument(OperationPlan operation, IBuiltPlan then) =>
        operation.Parameters != (operation.Steps is [var first, ..] ? first.Operation.Parameters : null)
        && JsonElement.Parse(then.Operations).GetProperty("operations").EnumerateArray().Any(one =>
            one.GetProperty("name").GetString() == operation.Name
            && one.GetProperty("arguments").GetArrayLength() > operation.Parameters.Count);

    [GeneratedRegex(@" error CSMR(?!2|1009: argument '\w+' cannot be null|1017: step \S+ can answer false)")]
    private static partial Regex OtherError();

    [GeneratedRegex("csmr/v[12]")]
    private static partial Regex EarlierHeader();

    private static string[] CompareAll(IBuild today, ReleasedFiles release) =>
    [
        .. Files(release).Append(ReleaseReplay.ManifestOf(release))
            .Select(file => (file, difference: Compare(today, BuildContext.OfRelease(release), file, ReadMended)))
            .Where(static compared => compared.difference is not "")
            .Select(static compared => $"{compared.file}: {compared.difference ?? "the release refuses it"}"),
    ];

    private static string ReadMended(string path) => Mended.Where(one => one.File == Path.GetFileName(path))
        .Aggregate(
            EarlierHeader().Replace(File.ReadAllText(path), "csmr/v3"),
            static (text, one) => text.Replace(one.Then, one.Now, StringComparison.Ordinal));

    private static IEnumerable<string> Files(ReleasedFiles release) =>
        Directory.EnumerateFiles(release.Manifests, "*.yaml", SearchOption.AllDirectories).Order(StringComparer.Ordinal);

    /// <summary>Compares what two builds make of a manifest.</summary>
    /// <returns>What differs; an empty text for nothing, null where the release does not take the manifest.</returns>
    private static string? Compare(IBuild today, IBuild released, string path, Func<string, string?> readText)
    {
        if (TryCompile(released, path, readText, out _) is not { } then)
        {
            return null;
        }

        if (TryCompile(today, path, readText, out var refusal) is not { } now)
        {
            return $"was good, and is refused: {refusal}";
        }

        var plan = Build.CompilePlan(path, readText);
        now = new ReleasedPart(now, then);

        var (before, after) = (Meaning(then), Meaning(now));
        if (before != after)
        {
            var from = Math.Max(before.AsSpan().CommonPrefixLength(after) - 40, 0);
            return $"the explanation was '…{before.AsSpan(from, Math.Min(120, before.Length - from))}…', and is '…{after.AsSpan(from, Math.Min(120, after.Length - from))}…'";
        }

        using var operationsThen = JsonDocument.Parse(then.Operations);
        using var operationsNow = JsonDocument.Parse(now.Operations);
        return ToldThen.FindMissing(operationsThen.RootElement, operationsNow.RootElement, description: "summary")
            ?? CompareCalls(now, then, plan, onlyGroups: false);
    }

    /// <summary>An explanation without the descriptions of the operations, which may be said in other words.</summary>
    private static string Meaning(IBuiltPlan plan)
    {
        using var operations = JsonDocument.Parse(plan.Operations);
        return operations.RootElement.GetProperty("operations").EnumerateArray()
            .Select(static operation => Visible(operation.GetProperty("summary").GetString()!))
            .Where(static summary => summary.Length > 0)
            .OrderByDescending(static summary => summary.Length)
            .Aggregate(Reworded.Aggregate(Visible(plan.Explanation), static (text, words) => text.Replace(Visible(words.Then), Visible(words.Now), StringComparison.Ordinal)), static (text, summary) => text.Replace(summary, "", StringComparison.Ordinal));
    }

    /// <summary>An explanation without white space and hidden characters: how those are shown is no part of the meaning.</summary>
    private static string Visible(string explanation) => Hidden().Replace(explanation, "");

    [GeneratedRegex(@"\\[nrt]|\\u[0-9a-f]{4}|[\s\p{C}]")]
    private static partial Regex Hidden();

    private static string CompareCalls(IBuiltPlan now, IBuiltPlan then, Plan plan, bool onlyGroups)
    {
        var arguments = new CallArguments(new InvocationGenerator(plan.Groups[0].Definition, 1));
        var gateways = (Now: now.OpenGateway(), Then: then.OpenGateway());
        foreach (var operation in ReleasedPart.ListOperations(plan, then).Where(static operation => operation.RemovedReason is null))
        {
            for (var i = 0; i < CallsPerOperation; i++)
            {
                var call = arguments.Next(operation);
                var sentNow = Send(gateways.Now, operation.UniqueName, call, onlyGroups);
                var sentThen = Send(gateways.Then, operation.UniqueName, call, onlyGroups);
                if (sentNow != sentThen && !(onlyGroups && sentThen == "refused"))
                {
                    return $"{operation.Name} {Encoding.UTF8.GetString(call)} was sent as {sentThen}, and is sent as {sentNow}";
                }
            }
        }

        return "";
    }

    private static string Send(IBuiltGateway gateway, string operation, byte[] arguments, bool onlyGroups)
    {
        try
        {
            var calls = gateway.Send(operation, arguments);
            return string.Join(", ", calls.Select(call => onlyGroups ? $"{call.Group} {call.IsComposite}" : $"{call}"));
        }
        catch (ArgumentException)
        {
            return "refused";
        }
    }

    private static IBuiltPlan? TryCompile(IBuild build, string path, Func<string, string?> readText, out string refusal)
    {
        refusal = "";
        try
        {
            return build.Compile(path, readText);
        }
        catch (Exception error)
        {
            // Errors of the manifest; or the compiler itself has failed, which is no good manifest either.
            refusal = error.Message;
            return null;
        }
    }
}
