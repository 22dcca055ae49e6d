using System.Reflection;
using Csmr.Entities;
using Csmr.States;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Indexes;
using Csmr.UserCode.Json;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Checks;

/// <summary>
/// Reads all code that an entity or a class of operations can run, and finds where replicas could differ. It runs none of that code.
/// </summary>
internal sealed class CodeCheck
{
    // The id of a build covers its order of texts, so replicas cannot differ by that.
    private const string ComparesByCulture = "compares texts by culture in";

    private static readonly Advice StoredHash = new(false, "Hash codes differ between processes. Give the field [JsonIgnore].");

    private readonly ReachableCode _code;
    private readonly EntityAttribute _attribute;
    private readonly MethodInfo[] _methods;
    private readonly HashSet<Type> _stored;
    private readonly SerializedTypes _results;
    private readonly List<Flaw> _staticChanges;

    // The platform calls these: the entity's methods, and what the serializer needs. Converters and rules stand apart.
    private readonly MethodBase[] _roots;
    private readonly MethodBase[] _ofAttributes;

    public CodeCheck(Type type)
    {
        var isEntity = EntityType.IsEntity(type);
        Type[] entities = isEntity ? [type] : [.. OperationClasses.ListEntities(type)];
        _attribute = CodeRules.Of(type);
        _code = new ReachableCode(_attribute.TrustedAssemblies);
        _methods = [.. isEntity ? EntityMethod.ListMethods(type) : OperationClasses.ListMethods(type)];
        MethodInfo[] migrations = [.. entities.SelectMany(MigrationMethods.List).Select(static one => one.Method)];
        var migrated = migrations.SelectMany(static method => method.GetParameters()).Select(static one => one.ParameterType);
        _stored = [.. entities.Concat(migrated).SelectMany(SerializedTypes.OfState)];
        var later = _code.From(_methods).SelectMany(static facts => facts.LaterCalls).ToHashSet();
        var called = Array.FindAll(_methods, method => method.IsPublic || later.Contains(method.Name));
        _results = new SerializedTypes(called.Select(static method => method.ReturnType));
        var arguments = new SerializedTypes(called.SelectMany(static method => EntityMethod.ListTypes(method).SkipLast(1)));
        var settings = entities.Select(static entity => CodeRules.Of(entity).Settings).OfType<Type>();
        var carried = new SerializedTypes([.. arguments.All, .. _results.All, .. _stored.Except(entities), .. settings]);
        var constructors = entities.Select(StateJson.FindConstructor).OfType<MethodBase>();
        var ofWrites = migrations.Concat(entities.SelectMany(IndexSource.ListGetters));
        _roots = [.. constructors, .. _methods, .. ofWrites, .. entities.SelectMany(ImpliedCalls.ListVirtual), .. carried.ListMembers()];
        var attributes = entities.Union([type]).SelectMany(SerializedTypes.ListAttributes);
        _ofAttributes = [.. carried.ListCodeOfAttributes(), .. SerializedTypes.ListCode(attributes)];
        Initializers = ModuleInitializers.ListNeeded(type.Module, _code, _code.From([.. _roots, .. _ofAttributes]));
        Reached = _code.From([.. _roots, .. _ofAttributes, .. Initializers]);
        ComparesTexts = Reached.Exists(static facts => facts.ComparesTexts is not null) || arguments.All.Any(TextComparisons.SortsTexts);
        _staticChanges = FindStaticChanges();
        var findings = FindFlaws().Where(flaw => !IsTrusted(flaw.Member)).Select(flaw => Describe(flaw, type.Assembly));
        Findings = [.. findings.Distinct().OrderBy(static finding => !finding.IsError)];
    }

    public List<MethodFacts> Reached { get; }

    /// <summary>The <see cref="ModuleInitializers"/> that the entity needs.</summary>
    public MethodBase[] Initializers { get; }

    public IReadOnlyList<CodeFinding> Findings { get; }

    /// <summary>Whether an answer may depend on the server's <see cref="TextOrders">order of texts</see>.</summary>
    public bool ComparesTexts { get; }

    /// <summary>The static fields that the code reads.</summary>
    public IEnumerable<FieldInfo> Statics =>
        Reached.SelectMany(static facts => facts.Statics).Distinct().Where(static one => !one.DeclaringType!.ContainsGenericParameters);

    /// <summary>Lists the code that a public method can run.</summary>
    public List<MethodFacts> From(string method) => _code.From(_methods.Where(one => one.IsPublic && one.Name == method));

    /// <summary>Lists the code that a method of the checked class can run.</summary>
    public List<MethodFacts> From(MethodInfo method) => _code.From([method]);

    /// <summary>Whether calls may change the object of a static field: it looks like a cache, or the author trusts it.</summary>
    public bool MayChange(FieldInfo field) => CodeNames.Of(field) is var name
        && (IsTrusted(name) || _staticChanges.Exists(flaw => flaw.Member == name && flaw.Advice == StaticChanges.Cache));

    private static bool IsHashing(MethodBase method) => method.IsVirtual && method.Name.Contains("HashCode", StringComparison.Ordinal);

    private static bool IsInitializer(MethodBase method) => method is ConstructorInfo { IsStatic: true };

    private static Flaw Soften(Flaw flaw) => flaw with { Advice = flaw.Advice with { IsError = false } };

    private static CodeFinding Describe(Flaw flaw, Assembly own)
    {
        var method = flaw.Site.In.Method;
        var library = method.Module.Assembly;
        var trust = library != own ? $" If you trust this library, write [Entity(TrustedAssemblies = [\"{library.GetName().Name}\"])]."
            : flaw.Advice.IsError ? ""
            : $" If it is right here, write [Entity(TrustedMembers = [\"{flaw.Member}\"])].";
        var line = SourceLines.Find(method, flaw.Site.Instruction.Offset);
        var text = $"{flaw.Verb} {flaw.Member}. {flaw.Advice.Text}{trust}";
        return new CodeFinding(flaw.Advice.IsError, CodeNames.Of(method), line, text) { IsHint = flaw.Verb == ComparesByCulture };
    }

    private bool IsTrusted(string member) => Array.Exists(_attribute.TrustedMembers, name =>
        member == name || member == $"new {name}()" || member.StartsWith($"{name}.", StringComparison.Ordinal));

    private IEnumerable<Flaw> FindFlaws()
    {
        var ofResults = _results.ListMembers().Where(static member => !member.IsConstructor);
        var leaving = _methods.Where(static method => method.IsPublic).Concat(ofResults);
        return FindInMethods()
            .Concat(FindInReflectedCode())
            .Concat(_staticChanges)
            .Concat(FindStoredHashes())
            .Concat(FindTextOrder())
            .Concat(DotNetCalls.FindRandomKeys(Reached))
            .Concat(VaryingOrders.Find(_code, Reached, [.. leaving.Select(_code.Find).OfType<MethodFacts>()]));
    }

    private IEnumerable<Flaw> FindInMethods()
    {
        // Collections call GetHashCode, and their order does not depend on it.
        var besideHashes = _code.From([.. _roots, .. _ofAttributes], stopsAt: IsHashing).ToHashSet();
        var flaws = Reached.SelectMany(static facts => facts.Flaws)
            .Where(flaw => flaw.Advice != KnownAdvice.Hash || besideHashes.Contains(flaw.Site.In));

        // A converter mostly reads the times that it has written itself, in a form that needs no time zone.
        var besideConverters = _code.From(_roots).ToHashSet();
        bool IsOfConverter(Flaw flaw) =>
            (flaw.Advice == KnownAdvice.Zone || flaw.Advice == KnownAdvice.TimeText) && !besideConverters.Contains(flaw.Site.In);

        // A module's initializer may also do work for the rest of its program.
        var besideInitializers = _code.From([.. _roots, .. _ofAttributes]).ToHashSet();
        return flaws.Select(flaw => IsOfConverter(flaw) || !besideInitializers.Contains(flaw.Site.In) ? Soften(flaw) : flaw);
    }

    // With reflection, or with a result of the type object, members of each type that the code names may run.
    private IEnumerable<Flaw> FindInReflectedCode()
    {
        if (!_results.All.Contains(typeof(object)) && !Reached.Exists(static facts => facts.Reflects))
        {
            return [];
        }

        var operands = Reached.SelectMany(static facts => facts.Code)
            .Select(static one => (one.Operand as ConstructorInfo)?.DeclaringType ?? one.Operand);
        var named = new SerializedTypes(operands.OfType<Type>());
        var ofAttributes = named.All.SelectMany(SerializedTypes.ListAttributes).Select(static attribute => attribute.Constructor);
        var possible = _code.From([.. named.ListMembers(), .. named.ListCodeOfAttributes(), .. ofAttributes], stopsAt: IsHashing);
        return possible.Except(Reached).SelectMany(static facts => facts.Flaws).Select(Soften);
    }

    // The constructor of a static object often adds it to a list of all of them.
    private List<Flaw> FindStaticChanges()
    {
        var atStart = _code.From(Reached.Select(static facts => facts.Method).Where(IsInitializer)).ToHashSet();
        var roots = _roots.Concat(_ofAttributes)
            .Where(root => !(root.IsConstructor && _code.Find(root) is { } facts && atStart.Contains(facts)));
        return StaticChanges.Find(_code, _code.From(roots, stopsAt: IsInitializer), Reached);
    }

    private IEnumerable<Flaw> FindStoredHashes() =>
        from site in Reached.Where(static facts => IsHashing(facts.Method)).SelectMany(static facts => facts.Sites)
        let field = site.Is("stfld") ? (FieldInfo)site.Operand! : null
        where field is not null && new StoredField(field).IsStored && _stored.Any(field.DeclaringType!.IsAssignableFrom)
        select new Flaw(site, "stores a hash code in", CodeNames.Of(field), StoredHash);

    private IEnumerable<Flaw> FindTextOrder()
    {
        var advice = new Advice(
            IsError: false,
            $"Only servers with the order {TextOrders.OfServer} can then execute this entity. "
            + "Use StringComparer.Ordinal or StringComparison.Ordinal.");
        var sites = TextOrders.OfServer == TextOrders.Ordinal ? [] : Reached.Select(static facts => facts.ComparesTexts).OfType<Site>();
        return sites.Select(site => new Flaw(site, ComparesByCulture, Name(site.Operand!), advice));

        static string Name(object member) => member is FieldInfo field ? CodeNames.Of(field) : CodeNames.Of((MethodBase)member);
    }
}
