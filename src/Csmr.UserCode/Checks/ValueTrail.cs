using System.Reflection;

namespace Csmr.UserCode.Checks;

/// <summary>Follows a value from method to method, as an argument and as a result. A derived class judges each other use of it.</summary>
internal abstract class ValueTrail(ReachableCode code, List<MethodFacts> reached)
{
    // For each source, whether its method may return the value.
    private readonly Dictionary<Site, bool> _isReturned = [];
    private readonly HashSet<Site> _begun = [];

    public List<Flaw> Flaws { get; } = [];

    /// <summary>The instructions that name a method or a field, by its name.</summary>
    private ILookup<string, Site> Naming => field ??= reached.SelectMany(static facts => facts.Sites)
        .Where(static site => site.Operand is MemberInfo).ToLookup(static site => GetPlainName((MemberInfo)site.Operand!));

    private ILookup<string, MethodFacts> Virtual =>
        field ??= reached.Where(static facts => facts.Method.IsVirtual).ToLookup(static facts => GetPlainName(facts.Method));

    /// <summary>The type of the value that an instruction gives; null if it does not say.</summary>
    protected static Type? FindType(Site source) => source.Operand switch
    {
        FieldInfo field when source.Is("ld") => field.FieldType,
        MethodInfo called when source.Is("call") => called.ReturnType,
        ConstructorInfo called => called.DeclaringType,
        Type item when source.Is("ldelem", "ldobj") => item,
        _ => null,
    };

    /// <summary>Follows a value that comes from outside its method, so each caller may get it.</summary>
    protected void Begin(Site source)
    {
        if (!_begun.Add(source) || !Follow(source))
        {
            return;
        }

        var callers = Naming[GetPlainName(source.In.Method)]
            .Where(site => site.Is("call") && ListCalled(site).Contains(source.In)).ToList();
        NoteReturn(source, hasCallers: callers.Count > 0);
        callers.ForEach(Begin);
    }

    /// <summary>Lists the instructions that read or write a field.</summary>
    protected IEnumerable<Site> ListUses(FieldInfo field) =>
        Naming[GetPlainName(field)].Where(site => ((MemberInfo)site.Operand!).HasSameMetadataDefinitionAs(field));

    /// <summary>Judges a use that is no call of the user's code. Returns the values that count as the followed one.</summary>
    /// <param name="source">The value.</param>
    /// <param name="use">The instruction that takes it.</param>
    /// <param name="position">Its place among the values that the instruction takes.</param>
    protected abstract IEnumerable<Site> Judge(Site source, Site use, int position);

    protected virtual void NoteReturn(Site source, bool hasCallers)
    {
    }

    /// <summary>Follows a value into an argument of a method. Returns whether that method may return it.</summary>
    protected bool FollowArgument(MethodBase method, int argument) => code.Find(method) is { } facts && Follow(new Site(facts, ~argument));

    private static string GetPlainName(MemberInfo member) => member.Name.Split('.')[^1];

    private bool Follow(Site source)
    {
        if (!_isReturned.TryAdd(source, false))
        {
            return _isReturned[source];
        }

        var isReturned = false;
        foreach (var (at, position) in source.In.Flow.ListUses(source.At))
        {
            var use = source with { At = at };
            isReturned |= use.Is("ret") || ListNext(source, use, position).ToList().ConvertAll(Follow).Contains(true);
        }

        return _isReturned[source] = isReturned;
    }

    private IEnumerable<Site> ListNext(Site source, Site use, int position)
    {
        var called = use.Is("call", "newobj") ? ListCalled(use) : [];
        if (called.Count == 0)
        {
            return Judge(source, use, position);
        }

        var argument = use.Is("newobj") ? position + 1 : position;
        return called.ConvertAll(facts => FollowArgument(facts.Method, argument)).Contains(true) ? [use] : [];
    }

    private List<MethodFacts> ListCalled(Site call)
    {
        if (call.Operand is not MethodBase named || code.Find(named) is not { } facts)
        {
            return [];
        }

        var overrides = Virtual[GetPlainName(named)].Where(other => named.IsVirtual
            && other.Method.DeclaringType!.IsAssignableTo(named.DeclaringType)
            && other.Method.GetParameters().Length == named.GetParameters().Length);
        return [facts, .. overrides];
    }
}
