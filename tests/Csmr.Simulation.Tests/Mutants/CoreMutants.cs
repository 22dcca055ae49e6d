using Csmr.Mutation;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Mutants;

/// <summary>The mutants of the core, and the table of what caught them.</summary>
public sealed class CoreMutants : IDisposable
{
    private readonly MutantSet _set = new(new MutantCompiler(typeof(PaxosNode).Assembly), All, typeof(MutantHunt).Assembly);

    public static IReadOnlyList<Mutant> All { get; } = Mutant.ReadAll("tests/Csmr.Simulation.Tests/Mutants");

    public MutantTable Table { get; } = new();

    /// <summary>Calls a method of <see cref="MutantHunt"/> in a test kit that runs the core with a mutant, or as it is.</summary>
    public object? Call(Mutant? mutant, string method, params object[] arguments) => _set.Run(mutant, context =>
    {
        Assert.Equal(context.Project.ManifestModule.ModuleVersionId, context.Call(typeof(MutantHunt), nameof(MutantHunt.Core)));
        return context.Call(typeof(MutantHunt), method, arguments);
    });

    public void Dispose() => Table.Write("core", All.Count);
}
