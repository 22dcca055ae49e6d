using System.Reflection;
using System.Runtime.CompilerServices;
using Csmr.Entities;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Messages;

namespace Csmr.UserCode.Checks;

/// <summary>Collects the facts of one method.</summary>
internal static class MethodReader
{
    private static readonly Advice Native = new(true, "It cannot be checked. Write it in C#.");
    private static readonly Advice Pointers =
        new(false, "Addresses differ between processes, and a wrong one ends the server. Use a span.");
    private static readonly Advice WrongCode = new(true, "Use 1 to 64 letters, digits, dots, hyphens or underscores.");
    private static readonly Advice StaticRandom = new(true, "A restart loses its value. Use Random of EntityContext.");
    private static readonly Advice StaticField = new(true, "A restart loses its value. Make it an instance field, or make it readonly.");

    public static MethodFacts Read(MethodBase method)
    {
        var facts = new MethodFacts(method);
        var start = new Site(facts, 0);
        if (method.IsDefined(typeof(AsyncStateMachineAttribute)) || method.IsDefined(typeof(AsyncIteratorStateMachineAttribute)))
        {
            facts.Flaws.Add(new Flaw(start, "is", "async", KnownAdvice.Threads));
            return facts;
        }

        if (method.Attributes.HasFlag(MethodAttributes.PinvokeImpl))
        {
            facts.Flaws.Add(new Flaw(start, "is", "native code", Native));
        }

        if (IsUnsafe(facts))
        {
            facts.Flaws.Add(new Flaw(start, "has", "unsafe code", Pointers));
        }

        foreach (var site in facts.Sites)
        {
            Note(site);
        }

        return facts;
    }

    private static bool IsUnsafe(MethodFacts facts) => facts.Method.IsDefined(typeof(UnsafeAccessorAttribute))
        || facts.Method.GetMethodBody()?.LocalVariables.Any(static local => local.IsPinned || local.LocalType.IsPointer) == true
        || facts.Sites.Any(static site => site.Is("calli") || (site.Is("ldloca", "ldarga") && (site with { At = site.At + 1 }).Is("conv")));

    private static void Note(Site site)
    {
        switch (site.Operand)
        {
            case MethodBase called:
                NoteCall(site, called);
                NotePlatform(site, called);
                ImpliedCalls.ListNamed(site, called).ToList().ForEach(named => NoteCall(site, named));
                site.In.Calls.AddRange(ImpliedCalls.ListPossible(site, called));
                site.In.Reflects |= ImpliedCalls.Reflects(site, called);
                break;
            case FieldInfo { IsStatic: true } field:
                NoteStatic(site, field);
                break;
            case Type { IsValueType: true } type:
                site.In.Calls.AddRange(ImpliedCalls.ListVirtual(type));
                break;
        }
    }

    private static void NoteCall(Site site, MethodBase called)
    {
        var facts = site.In;
        facts.Calls.Add(called);
        if (called.IsConstructor)
        {
            facts.Calls.AddRange(ImpliedCalls.ListVirtual(called.DeclaringType!));
        }

        var isOfDotNet = called.DeclaringType is { IsArray: false } type && Libraries.IsOfDotNet(type.Assembly);
        var advice = called.Name == nameof(GetHashCode) ? KnownAdvice.Hash : isOfDotNet ? DotNetCalls.FindAdvice(site, called) : null;
        if (advice is not null)
        {
            facts.Flaws.Add(new Flaw(site, "uses", CodeNames.Of(called), advice));
        }

        facts.ComparesTexts ??= isOfDotNet && TextComparisons.DependsOnServer(site, called) ? site : null;
    }

    private static void NotePlatform(Site site, MethodBase called)
    {
        var (facts, at) = site;
        if (called.IsConstructor && called.DeclaringType == typeof(RefusedException)
            && Instructions.FindText(facts.Code, at, later: 1) is { } code)
        {
            facts.Refusals.Add(new(code, Instructions.FindText(facts.Code, at, later: 0) ?? "The message has the reason."));
            if (!RefusedException.IsCode(code))
            {
                facts.Flaws.Add(new Flaw(site, "uses the refusal code", $"'{code}'", WrongCode));
            }
        }
        else if (MessageSites.Sends(called))
        {
            MessageSites.Note(site, called);
        }
        else if (called.DeclaringType == typeof(EntityContext) || called.DeclaringType == typeof(OperationContext))
        {
            facts.NeedsEntry |= called.Name is "get_Now" or "get_Random" or nameof(EntityContext.NewGuid);
            facts.Deletes |= called.Name == nameof(EntityContext.Delete);
            if (called.Name == nameof(EntityContext.CallLater) && Instructions.FindText(facts.Code, at, later: 2) is { } later)
            {
                facts.LaterCalls.Add(later);
            }
        }
    }

    private static void NoteStatic(Site site, FieldInfo field)
    {
        // The compiler keeps delegates and constant arrays in such fields.
        var (facts, owner) = (site.In, field.DeclaringType!);
        if (CodeNames.IsOfCompiler(owner) || ReachableCode.IsWrittenByDotNet(owner))
        {
            return;
        }

        if (Libraries.IsOfDotNet(owner.Assembly))
        {
            facts.ComparesTexts ??= TextComparisons.SortsTexts(owner) ? site : null;
        }
        else if (owner.TypeInitializer is { } initializer)
        {
            facts.Calls.Add(initializer);
            facts.Statics.Add(field);
        }

        var isConstant = field.IsInitOnly && !field.FieldType.IsAssignableTo(typeof(Random))
            && !field.IsDefined(typeof(ThreadStaticAttribute));
        if (!isConstant && !(facts.Method == owner.TypeInitializer && site.Is("stsfld")))
        {
            var advice = field.FieldType.IsAssignableTo(typeof(Random)) ? StaticRandom : StaticField;
            facts.Flaws.Add(new Flaw(site, "uses the static field", CodeNames.Of(field), advice));
        }
    }
}
