using System.Reflection;
using System.Runtime.ExceptionServices;
using System.Text.RegularExpressions;
using Csmr.Administration.Balancing;
using Csmr.Calls;
using Csmr.Composition.Programs;
using Csmr.Mutation;
using Csmr.Replication.Machine;
using Csmr.Services;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Simulation;
using Csmr.UserCode.Entities;
using Xunit.Sdk;

namespace Csmr.Unit.Tests.Mutants;

/// <summary>The test of the test: every defect planted into a shipped state machine, the programs of atomic calls or the changes of stores must fail each test that its file names.</summary>
[Trait("Long", "defects")]
public sealed partial class MutantTests
{
    private static readonly IReadOnlyList<Mutant> All = Mutant.ReadAll("tests/Csmr.Unit.Tests/Mutants");

    // Lazy, because each run of the project asks for the names, also one that plants no defect.
    private static readonly Dictionary<Assembly, Lazy<MutantSet>> Sets = All.GroupBy(ProjectOf)
        .ToDictionary(static mutants => mutants.Key, static mutants => new Lazy<MutantSet>(() => MakeSet(mutants.Key, [.. mutants])));

    private static readonly MutantTable Table = new();

    private static readonly Assembly[] UsersOfWorkflows =
        [typeof(Csmr.Client.InMemory.InMemoryCluster).Assembly, typeof(Csmr.DurableTask.CsmrDurableTaskExtensions).Assembly];

    public static TheoryData<string> Names => [.. All.Select(static mutant => mutant.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Mutant_IsCaught(string name)
    {
        var mutant = All.Single(one => one.Name == name);
        var project = ProjectOf(mutant);
        foreach (var means in mutant.Catches)
        {
            Assert.True(Run(project, mutant, means.Means) is not null, $"{name} was not caught by {means.Means}");
        }

        var tests = mutant.Catches.Select(static means => string.Join('.', means.Means.Split('.')[^2..]));
        Table.Add(name, mutant.Description, string.Join("; ", tests));
        Table.Write("services", All.Count);
    }

    /// <summary>The control: with all mutants switched off, each project passes every test that catches one.</summary>
    [Fact]
    public void Projects_CompiledWithoutAMutant_PassTheTests()
    {
        var tests = All.SelectMany(static mutant => mutant.Catches.Select(means => (Project: ProjectOf(mutant), Test: means.Means)));
        Assert.All(tests.Distinct(), static one => Assert.Null(Run(one.Project, null, one.Test)));
    }

    // Source generators do not run here. A regular expression is made from its attribute, and the tests write no status and no log.
    private static string WithoutGenerators(string text) => PartialRegex()
        .Replace(text, """
            Regex ${name}() => System.Attribute.GetCustomAttribute(
                System.Reflection.MethodBase.GetCurrentMethod()!, typeof(GeneratedRegexAttribute)) is GeneratedRegexAttribute given
                ? new Regex(given.Pattern, given.Options) : null!;
            """)
        .Replace(" : JsonSerializerContext;", " { public static JsonSerializerContext? Default => null; }", StringComparison.Ordinal)
        .Replace("private static partial void Log", "static partial void Log", StringComparison.Ordinal);

    [GeneratedRegex(@"partial Regex (?<name>\w+)\(\);", RegexOptions.ExplicitCapture)]
    private static partial Regex PartialRegex();

    private static Assembly ProjectOf(Mutant mutant) =>
        MutantHunt.Projects.Single(built => built.GetName().Name == mutant.Edits[0].File.Split('/')[1]);

    private static MutantSet MakeSet(Assembly project, IReadOnlyList<Mutant> mutants) => new(
        new MutantCompiler(project, WithoutGenerators),
        mutants,
        [
            .. MutantHunt.Projects.SkipWhile(built => built != project).Skip(1),
            .. project.GetName().Name is "Csmr.Workflows" or "Csmr.TaskHub" ? UsersOfWorkflows : [],
            typeof(MachineUnderTest).Assembly,
            .. IsBelowTestKit(project) ? [typeof(SimulatedJournal).Assembly] : Array.Empty<Assembly>(),
            typeof(MutantHunt).Assembly,
        ]);

    // The projects behind a changed one are loaded again too.
    private static bool IsBelowTestKit(Assembly project) => MutantHunt.Projects.SkipWhile(built => built != project)
        .IntersectBy(typeof(SimulatedJournal).Assembly.GetReferencedAssemblies().Select(static used => used.Name), NameOf).Any();

    private static string? NameOf(Assembly project) => project.GetName().Name;

    private static string? Run(Assembly project, Mutant? mutant, string test) => Sets[project].Value.Run(mutant, context =>
    {
        Assert.Equal(context.Project.ManifestModule.ModuleVersionId, context.Call(typeof(MutantHunt), nameof(MutantHunt.Find), context.Project.GetName().Name!));
        return (string?)context.Call(typeof(MutantHunt), nameof(MutantHunt.Run), test);
    });
}

/// <summary>The way into a copy of this assembly that is bound to a mutated project: only types of the base library come in and go out.</summary>
public static class MutantHunt
{
    /// <summary>The projects into which defects are planted, each after those that it uses.</summary>
    public static IReadOnlyList<Assembly> Projects { get; } =
    [
        typeof(Levels).Assembly, typeof(Csmr.Machines.KeyLists).Assembly, typeof(States.ManyReads).Assembly,
        typeof(ReplicatedMachine).Assembly, typeof(ProgramRun).Assembly, typeof(ShippedMachines).Assembly,
        typeof(CallBinder).Assembly, typeof(Csmr.Workflows.WorkflowMachineType).Assembly, typeof(EntityType).Assembly,
        typeof(TaskHub.Work.Hub).Assembly, typeof(BalancePlanner).Assembly,
    ];

    /// <summary>Which build of a project this copy is bound to.</summary>
    /// <param name="project">The project's name.</param>
    /// <returns>The version of its module.</returns>
    public static Guid Find(string project) => Projects.Single(built => built.GetName().Name == project).ManifestModule.ModuleVersionId;

    /// <summary>Runs one of this assembly's tests.</summary>
    /// <param name="test">The class, behind the namespace of this assembly, and the method.</param>
    /// <returns>How it failed; null if it passed.</returns>
    public static string? Run(string test)
    {
        var dot = test.LastIndexOf('.');
        var type = typeof(MutantHunt).Assembly.GetType($"Csmr.Unit.Tests.{test[..dot]}", throwOnError: true)!;
        try
        {
            var result = type.GetMethod(test[(dot + 1)..])!.Invoke(Activator.CreateInstance(type), []);
#pragma warning disable VSTHRD002 // Only a text leaves this copy of the assembly.
            (result as Task)?.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
            return null;
        }
        catch (XunitException finding)
        {
            return finding.Message;
        }
        catch (TargetInvocationException exception) when (IsFinding(exception.InnerException!))
        {
            return exception.InnerException!.Message;
        }
        catch (TargetInvocationException exception)
        {
            ExceptionDispatchInfo.Capture(exception.InnerException!).Throw();
            throw;
        }
    }

    private static bool IsFinding(Exception failure) => failure is SeedException
        ? IsFinding(failure.InnerException!)
        : failure is XunitException or InvalidOperationException or InvariantBrokenException;
}
