using System.CodeDom.Compiler;
using System.Reflection;
using Csmr.Entities;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Checks;

/// <summary>Follows the calls of an entity's methods through the user's assemblies. It stops at .NET and at trusted libraries.</summary>
internal sealed class ReachableCode(IReadOnlyCollection<string> trusted)
{
    // A generic method may call itself with ever longer types.
    private const int InstancesMax = 50;

    private readonly Dictionary<(Module, int), List<MethodFacts>> _instances = [];
    private readonly Dictionary<Type, bool> _isChecked = [];

    /// <summary>Whether the compiler or a generator of .NET has written it, for constants, a regular expression or JSON.</summary>
    public static bool IsWrittenByDotNet(Type type) => type.Name == "<PrivateImplementationDetails>"
        || type.GetCustomAttribute<GeneratedCodeAttribute>()?.Tool
            is "System.Text.RegularExpressions.Generator" or "System.Text.Json.SourceGeneration";

    /// <summary>Lists the code that methods can run.</summary>
    /// <param name="methods">The methods.</param>
    /// <param name="stopsAt">Leaves a method out, and the code that only it runs.</param>
    public List<MethodFacts> From(IEnumerable<MethodBase> methods, Func<MethodBase, bool>? stopsAt = null)
    {
        var (reached, seen, open) = (new List<MethodFacts>(), new HashSet<MethodFacts>(), new Queue<MethodBase>(methods));
        while (open.TryDequeue(out var method))
        {
            if (stopsAt?.Invoke(method) != true && Find(method) is { } facts && seen.Add(facts))
            {
                reached.Add(facts);
                facts.Calls.ForEach(open.Enqueue);
            }
        }

        return reached;
    }

    /// <summary>Reads a method, once for each set of type arguments. Null if its code is not checked.</summary>
    public MethodFacts? Find(MethodBase method)
    {
        if (method.DeclaringType is not { } type || !IsChecked(type))
        {
            return null;
        }

        var key = (method.Module, method.MetadataToken);
        _instances.TryAdd(key, []);
        var known = _instances[key];
        if (known.Find(facts => HaveSameTypes(facts.Method, method)) is { } same)
        {
            return same;
        }

        if (known.Count < InstancesMax)
        {
            known.Add(MethodReader.Read(method));
        }

        return known[^1];
    }

    private static bool HaveSameTypes(MethodBase one, MethodBase other) => one.DeclaringType == other.DeclaringType
        && (!one.IsGenericMethod || one.GetGenericArguments().SequenceEqual(other.GetGenericArguments()));

    private bool IsChecked(Type type)
    {
        if (!_isChecked.TryGetValue(type, out var isChecked))
        {
            isChecked = !type.IsArray && !Libraries.IsOfDotNet(type.Assembly) && type.Assembly != typeof(EntityContext).Assembly
                && !trusted.Contains(type.Assembly.GetName().Name) && !IsWrittenByDotNet(type);
            _isChecked.Add(type, isChecked);
        }

        return isChecked;
    }
}
