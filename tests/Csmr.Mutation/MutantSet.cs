using System.Reflection;
using System.Runtime.CompilerServices;

namespace Csmr.Mutation;

/// <summary>
/// The mutants of one project, compiled and loaded once, each behind a switch. A mutant that changes more than the bodies of
/// methods gets a compilation of its own. Only one mutant runs at a time.
/// </summary>
public sealed class MutantSet
{
    private readonly Lock _turn = new();
    private readonly MutantCompiler _compiler;
    private readonly Assembly[] _users;
    private readonly Lazy<(MutantContext Context, IReadOnlyDictionary<string, int> Ids)> _switched;

    /// <summary>Makes one. The first run compiles.</summary>
    /// <param name="compiler">The compiler of the project.</param>
    /// <param name="mutants">All its mutants.</param>
    /// <param name="users">The assemblies that must meet the mutants, each after those it uses.</param>
    public MutantSet(MutantCompiler compiler, IReadOnlyList<Mutant> mutants, params Assembly[] users)
    {
        (_compiler, _users) = (compiler, users);
        _switched = new(() => Load(mutants));
    }

    /// <summary>Runs something against the project.</summary>
    /// <param name="mutant">The mutant; null for the project as it is.</param>
    /// <param name="run">What runs.</param>
    /// <typeparam name="T">Its result.</typeparam>
    /// <returns>The result.</returns>
    /// <exception cref="MutantException">An edit does not fit, or the result does not compile.</exception>
    public T Run<T>(Mutant? mutant, Func<MutantContext, T> run)
    {
        var (context, ids) = _switched.Value;
        if (mutant is not null && !ids.ContainsKey(mutant.Name))
        {
            return run(new MutantContext(_compiler.Compile(mutant), _users));
        }

        lock (_turn)
        {
            context.Project.GetType(MutantSwitch.Type)!.GetField(MutantSwitch.Field)!.SetValue(null, mutant is null ? 0 : ids[mutant.Name]);
            return run(context);
        }
    }

    private (MutantContext, IReadOnlyDictionary<string, int>) Load(IReadOnlyList<Mutant> mutants)
    {
        var (compiled, ids) = _compiler.CompileSwitched(mutants);
        var context = new MutantContext(compiled, _users);

        // A static value that was computed under one mutant would carry its defect to all later ones.
        foreach (var type in context.Project.GetTypes().Where(static type => !type.ContainsGenericParameters))
        {
            RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        }

        return (context, ids);
    }
}
