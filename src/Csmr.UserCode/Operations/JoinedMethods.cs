using System.Collections.Frozen;

namespace Csmr.UserCode.Operations;

/// <summary>
/// The methods that a group can run beside the group of their home, by the names of their steps. Trusted code might hang, or give two
/// results. So a class that has some is left out.
/// </summary>
internal sealed class JoinedMethods
{
    private readonly FrozenDictionary<string, OperationMethod> _byName;

    public JoinedMethods(string machine, OperationCode[] classes)
    {
        // Two classes with one name have no place in a manifest, but must not stop an entity that both take.
        OperationMethod[] methods =
        [
            .. classes.Where(static code => !code.TrustsCode).SelectMany(static code => code.Methods)
                .GroupBy(static method => method.Definition.Run.Name, StringComparer.Ordinal)
                .Where(static named => named.Count() == 1)
                .Select(static named => named.First()),
        ];
        _byName = methods.ToFrozenDictionary(static method => method.Definition.Run.Name, StringComparer.Ordinal);
        Steps = new MachineDefinition(machine, "", Array.ConvertAll(methods, static method => method.Definition.Run)) { IsEntity = true };
    }

    public MachineDefinition Steps { get; }

    public OperationMethod this[Invocation step] => _byName[step.Operation.Name];
}
