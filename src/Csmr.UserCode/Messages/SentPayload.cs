using System.Reflection;
using Csmr.UserCode.Checks;

namespace Csmr.UserCode.Messages;

/// <summary>A message that some code sends.</summary>
/// <param name="Receiver">The receiver's class.</param>
/// <param name="Method">Its method.</param>
internal sealed record SentMessage(Type Receiver, MethodInfo Method);

/// <summary>A call that sends a job or a value for a workflow.</summary>
/// <param name="Kind">What it sends, for people: <c>queues</c>, <c>workflows</c> or <c>events</c>.</param>
/// <param name="Site">The call.</param>
/// <param name="NamePosition">The position of the name among its values.</param>
/// <param name="Types">The possible types of the payload.</param>
internal sealed record PayloadSite(string Kind, Site Site, int NamePosition, Type[] Types);

/// <summary>A type that some code sends to a queue or a workflow.</summary>
/// <param name="Kind">As in <see cref="PayloadSite"/>.</param>
/// <param name="Name">The name of the queue, the workflow or the event; null if the code computes it.</param>
/// <param name="Type">The type.</param>
internal sealed record SentPayload(string Kind, string? Name, Type Type)
{
    /// <summary>The field or the property with the typed name. It has the names of a tuple's items.</summary>
    public ICustomAttributeProvider? Declaration { get; init; }

    /// <summary>
    /// What tells its type from others in each build. The compiler numbers anonymous types, so these go by their members.
    /// </summary>
    public string TypeName => IsAnonymous ? string.Join(',', Type.GetProperties().Select(static one => one.Name)) : Type.Name;

    public bool IsAnonymous => Type.Name[0] == '<';

    /// <summary>Lists those of some code. This runs the initializers of the static fields that hold names.</summary>
    public static List<SentPayload> List(IEnumerable<MethodFacts> code) =>
    [
        .. (from payload in code.SelectMany(static facts => facts.Payloads)
            from source in payload.Site.ListSources(payload.NamePosition)
            from type in payload.Types
            where type != typeof(object) && !type.ContainsGenericParameters
            select new SentPayload(payload.Kind, FindName(source), type) { Declaration = FindDeclaration(source) }).Distinct(),
    ];

    private static ICustomAttributeProvider? FindDeclaration(Site source) =>
        source.Operand is MethodInfo getter ? getter.ReturnParameter : source.Operand as FieldInfo;

    private static string? FindName(Site source) => source.Operand switch
    {
        string name => name,
        FieldInfo { IsStatic: true, IsInitOnly: true, DeclaringType.ContainsGenericParameters: false } field => field.GetValue(null)?.ToString(),
        MethodInfo { IsStatic: true, IsSpecialName: true, ContainsGenericParameters: false } getter when getter.GetParameters() is [] =>
            getter.Invoke(null, null)?.ToString(),
        ConstructorInfo named when named.Module == typeof(Value).Module => source.ListSources(0).FirstOrDefault()?.Constant as string,
        _ => null,
    };
}
