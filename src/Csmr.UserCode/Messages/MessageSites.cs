using System.Reflection;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.Machines.Messages;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Messages;

/// <summary>Checks the calls that leave messages in users' code, as far as their arguments are known.</summary>
internal static class MessageSites
{
    // The context is value 0 of each call.
    private const int NamePosition = 1;
    private const int EventPosition = 2;
    private const int MethodPosition = 2;
    private const int BodyPosition = 2;
    private const int ArgumentsPosition = 3;
    private const int PayloadPosition = 3;

    /// <summary>Whether it is one of these methods, of any context.</summary>
    public static bool Sends(MethodBase called) =>
        (called.Name is nameof(EntityContext.Send) or nameof(EntityContext.Enqueue) || IsForWorkflow(called))
        && called.Module == typeof(EntityContext).Module;

    /// <summary>Lists the machines to which code sends.</summary>
    public static string[] ListReceivers(List<MethodFacts> reached) =>
        [.. reached.SelectMany(static facts => facts.Receivers).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Notes the receiver, the mistakes, and the code that the serializer runs.</summary>
    public static void Note(Site site, MethodBase called)
    {
        if (called.Name == nameof(EntityContext.Enqueue))
        {
            site.In.Receivers.Add(Receiver.Queue);
            NotePayload(new PayloadSite("queues", site, NamePosition, ListTypes(site, called, BodyPosition)));
        }
        else if (IsForWorkflow(called))
        {
            site.In.Receivers.Add(Receiver.Workflow);
            var types = ListTypes(site, called, PayloadPosition);
            NotePayload(called.Name == nameof(EntityContext.StartWorkflow)
                ? new PayloadSite("workflows", site, NamePosition, types)
                : new PayloadSite("events", site, EventPosition, types));
        }
        else if (called.GetGenericArguments() is [{ ContainsGenericParameters: false } entity])
        {
            if (EntityType.IsEntity(entity))
            {
                site.In.Receivers.Add(EntityType.GetName(entity));
            }

            foreach (var source in site.ListSources(MethodPosition))
            {
                NoteMethod(site, entity, source.Constant as string);
            }
        }
    }

    private static bool IsForWorkflow(MethodBase called) =>
        called.Name is nameof(EntityContext.StartWorkflow) or nameof(EntityContext.RaiseEvent);

    // The methods of NamedWork have the declared type, and the value may be of a derived one.
    private static Type[] ListTypes(Site site, MethodBase called, int position)
    {
        var given = GivenTypes.OfLast(site, position).OfType<Type>();
        return called.IsGenericMethod ? [.. called.GetGenericArguments().Union(given.Except([typeof(object)]))] : [.. given];
    }

    private static void NotePayload(PayloadSite payload)
    {
        payload.Site.In.Payloads.Add(payload);
        NoteCarried(payload.Site.In, payload.Types);
    }

    private static void NoteMethod(Site site, Type entity, string? name)
    {
        if (name is null)
        {
            site.In.Reflects = true;
            return;
        }

        if (ReceivingMethods.Find(entity, name, out var flaw) is { } method)
        {
            site.In.Messages.Add(new SentMessage(entity, method));
            var parameters = Array.FindAll(method.GetParameters(), static one => one.ParameterType != typeof(EntityContext));
            NoteCarried(site.In, Array.ConvertAll(parameters, static one => one.ParameterType));
            site.In.Calls.AddRange(SerializedTypes.ListCode(parameters.SelectMany(static one => one.CustomAttributes)));
            flaw = GivenTypes.OfItems(site, ArgumentsPosition) is { } given ? FindMisfit(parameters, given) : null;
        }

        if (flaw is not null)
        {
            site.In.Flaws.Add(new Flaw(site, "sends a message to", $"{entity.Name}.{name}", new Advice(IsError: true, flaw)));
        }
    }

    private static void NoteCarried(MethodFacts facts, Type[] types)
    {
        var carried = new SerializedTypes(types);
        facts.Calls.AddRange([.. carried.ListMembers(), .. carried.ListCodeOfAttributes()]);
        facts.Reflects |= carried.All.Any(static type => type == typeof(object)) || types.Any(static type => type.IsAbstract);
    }

    private static string? FindMisfit(ParameterInfo[] parameters, Type?[][] given)
    {
        var advice = $"Give it ({string.Join(", ", parameters.Select(static one => $"{ValueLoss.Name(one.ParameterType)} {one.Name}"))}).";
        if (given.Length > parameters.Length)
        {
            return $"The message has too many arguments. {advice}";
        }

        var misfits =
            from pair in parameters.Select((parameter, at) => (parameter, types: given.ElementAtOrDefault(at) ?? [null]))
            from type in pair.types
            where type is null ? !IsOptional(pair.parameter) : !MayFit(type, pair.parameter.ParameterType)
            select $"Argument '{pair.parameter.Name}' {(type is null ? "is missing" : $"has the type {ValueLoss.Name(type)}")}. {advice}";
        return misfits.FirstOrDefault();
    }

    private static bool IsOptional(ParameterInfo parameter) =>
        parameter.HasDefaultValue || new NullabilityInfoContext().Create(parameter).WriteState == NullabilityState.Nullable;

    private static bool MayFit(Type given, Type wanted)
    {
        (given, wanted) = (DeclaredTypes.Plain(given), DeclaredTypes.Plain(wanted));
        return given.IsAssignableTo(wanted) || wanted.IsAssignableTo(given) || given.ContainsGenericParameters
            || (given.IsInterface && !wanted.IsSealed) || (wanted.IsInterface && !given.IsSealed)
            || (IsNumber(given) && IsNumber(wanted) && (HasFraction(wanted) || !HasFraction(given)));
    }

    private static bool IsNumber(Type type) => !type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal;

    private static bool HasFraction(Type number) => Type.GetTypeCode(number) >= TypeCode.Single;
}
