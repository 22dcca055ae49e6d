using System.Collections.Frozen;
using System.Reflection;
using System.Text.RegularExpressions;
using Csmr.Comparing;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Operations;

/// <summary>A class of operations: what the check finds in it, and its methods in the copy that counts steps.</summary>
public sealed class OperationCode
{
    private readonly Type _written;
    private readonly CountedCopy _copy;

    /// <summary>Checks the class, and loads its copy.</summary>
    /// <exception cref="MachineCatalogException">The class cannot be used. The message has each reason with its advice.</exception>
    internal OperationCode(Type written)
    {
        _written = written;
        try
        {
            Refuse(OperationRules.FindFlaws(written));
            Check = new CodeCheck(written);
            Refuse(FindUnknownLaterCalls());
            _copy = new CountedCopy(written, Check);
            Findings = [.. CodeFinding.Judge([.. Check.Findings, .. FindFilledStatics(), .. FindCopiedStatics()], written)];
            Limits = MeterLimits.Of(written);

            using var culture = new InvariantCulture();
            using var apart = Meter.BeginInitializer();
            var running = _copy.Find(written);
            var statics = Check.Statics.Select(_copy.Find).ToArray();
            Exact = new ExactState(running, CodeRules.Of(written).TrustedAssemblies) { Statics = new StaticObjects(statics) };
            Shared = SharedObjects.Of(new StaticObjects(statics.Where(field => !Check.MayChange(field))));
            Methods = ReadMethods(running);
        }
        catch (Exception cause) when (EntityCode.Explain(cause) is { } flaw)
        {
            throw Describe([flaw]);
        }
    }

    /// <inheritdoc cref="EntityCode.Findings"/>
    public IReadOnlyList<CodeFinding> Findings { get; }

    internal CodeCheck Check { get; }

    internal MeterLimits Limits { get; }

    internal ExactState Exact { get; }

    internal SharedObjects? Shared { get; }

    internal OperationMethod[] Methods { get; }

    /// <summary>Whether it may run trusted code or a regular expression. No limit of steps ends these.</summary>
    internal bool HasUncountedCode => CodeRules.Of(_written) is { TrustedAssemblies: [_, ..] } or { TrustedMembers: [_, ..] }
        || Check.Reached.SelectMany(static facts => facts.Sites)
            .Any(static site => site.Operand is MethodBase called && called.DeclaringType == typeof(Regex));

    /// <summary>Its entities, by their classes in its copy. The first call reads them, because each of them reads this class.</summary>
    internal FrozenDictionary<Type, EntityType> Entities =>
        field ??= OperationClasses.ListEntities(_written).ToFrozenDictionary(_copy.Find, ReadEntity);

    /// <summary>Lists the methods that the groups of an entity run.</summary>
    internal IEnumerable<OperationMethod> ListRunBy(Type entity) =>
        Methods.Where(method => method.KeyAtPosition[0].Entity == _copy.Find(entity));

    // An entity that trusts other libraries, or lies in another assembly, has another copy for its own calls.
    private EntityType ReadEntity(Type written)
    {
        var own = MachineAssemblies.ReadEntity(written);
        var type = own.Class == _copy.Find(written) ? own : new EntityType(own.Code.In(_copy)) { Warn = text => own.Warn?.Invoke(text) };
        _ = type.MemberHashes;
        return type;
    }

    private OperationMethod[] ReadMethods(Type running)
    {
        var json = new CallJson(Exact);
        var comments = new XmlComments();
        var types = new DeclaredTypes(json, comments);
        return
        [
            .. from method in OperationClasses.ListMethods(running)
               let call = new EntityMethod(method, json, types, comments, Check.From(method.Name))
               select new OperationMethod(this, call, comments),
        ];
    }

    private IEnumerable<string> FindUnknownLaterCalls()
    {
        var known = OperationClasses.ListEntities(_written).SelectMany(EntityMethod.ListMethods).Select(static method => method.Name);
        return Check.Reached.SelectMany(static facts => facts.LaterCalls).Except(known)
            .Select(static name => $"CallLater names '{name}', but none of its entities has such a method. Use nameof(Method).");
    }

    private IEnumerable<CodeFinding> FindFilledStatics()
    {
        if (_copy.FindFilledByProgram() is { } filled)
        {
            var text = $"reads the static field {CodeNames.Of(filled)}, which the program has changed. "
                + "Fill the field in its initializer, or use settings.";
            yield return new CodeFinding(IsError: true, _written.Name, Line: null, text);
        }
    }

    // The build of an entity in another assembly does not have this class, so it does not know the static objects that only this one reads.
    private IEnumerable<CodeFinding> FindCopiedStatics() =>
        from entity in OperationClasses.ListEntities(_written)
        where entity.Assembly != _written.Assembly
        let stored = SerializedTypes.OfState(entity)
        from unknown in Check.Statics.ExceptBy(MachineAssemblies.ReadEntity(entity).Code.Statics.Select(CodeNames.Of), CodeNames.Of)
        let type = unknown.FieldType
        where type.IsClass && stored.Contains(type) && !ValueComparison.IsOfDotNet(type) && !ValueComparison.HasOwnEquals(type)
        let text = $"uses {CodeNames.Of(unknown)}, of which {entity.Name} would store a copy. Make {type.Name} an enum or a record."
        select new CodeFinding(IsError: true, _written.Name, Line: null, text);

    private void Refuse(IEnumerable<string> flaws)
    {
        if (flaws.ToArray() is [_, ..] all)
        {
            throw Describe(all);
        }
    }

    private MachineCatalogException Describe(string[] flaws) =>
        new($"The operations of {_written.Name} cannot be used. {string.Join(' ', flaws)}");
}
