using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Client;

/// <summary>
/// Finds the differences between a method of an interface and the described operations. The gateway still checks each value.
/// </summary>
internal sealed class MethodCheck
{
    private const int ListedMax = 30;

    private readonly JsonSerializerOptions _format;
    private readonly List<string> _problems = [];

    /// <summary>Checks a method.</summary>
    /// <param name="method">The method.</param>
    /// <param name="service">The exposed service; null if the caller names none.</param>
    /// <param name="name">The name of the method's operation in the composition.</param>
    /// <param name="operations">The cluster's operations by their names.</param>
    /// <param name="format">The format of the interface.</param>
    /// <param name="isPartial">Whether the cluster has further operations, which the client may not call.</param>
    public MethodCheck(
        OperationMethod method,
        string? service,
        string name,
        ILookup<string, DescribedOperation> operations,
        JsonSerializerOptions format,
        bool isPartial)
    {
        (_format, Operations) = (format, operations);
        if (Find(service ?? FindService(method.Class), name, isPartial ? method.Class : null) is { } operation)
        {
            Service = operation.Service;
            CheckArguments(method, operation);
            if (method.Result is { ContainsGenericParameters: false } result && result != typeof(CallResult))
            {
                CheckAnswer(result, operation);
            }
        }

        Problem = _problems.Count == 0 ? null : $"{method.Title} does not fit the operation '{name}'. {string.Join(' ', _problems)}";
    }

    /// <summary>The operations with which the method was compared.</summary>
    public ILookup<string, DescribedOperation> Operations { get; }

    /// <summary>All differences, for a person; null if the method fits.</summary>
    public string? Problem { get; }

    /// <summary>The service that has the operation.</summary>
    public string? Service { get; }

    /// <summary>Whether the method's result is filled from all fields of the answer.</summary>
    public bool IsWholeAnswer { get; private set; }

    private static string List(IEnumerable<string> names) => names.Distinct().ToArray() is { Length: > 0 } all
        ? string.Join(", ", all.Take(ListedMax)) + (all.Length > ListedMax ? ", …" : "")
        : "none";

    private static string Show(Type type) => Nullable.GetUnderlyingType(type) is { } inner ? $"{inner.Name}?" : type.Name.Split('`')[0];

    /// <summary>Returns the declared type that a C# type is written as; null if that is unknown.</summary>
    private static string? FindDeclared(JsonTypeInfo contract) => contract.Kind switch
    {
        JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary => "record",
        JsonTypeInfoKind.Enumerable => "list",
        _ when contract.Type.IsEnum || contract.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly => null,
        _ when contract.Type == typeof(Guid) || contract.Type == typeof(DateTimeOffset) || contract.Type == typeof(TimeSpan) => "string",
        _ => Type.GetTypeCode(contract.Type) switch
        {
            TypeCode.Boolean => "bool",
            TypeCode.String or TypeCode.Char or TypeCode.DateTime => "string",
            >= TypeCode.SByte and <= TypeCode.Decimal => "long",
            _ => null,
        },
    };

    /// <summary>Finds the only service of a class. That of an entity has its read, and that of operations has the class's name.</summary>
    private string? FindService(string? owner)
    {
        var named = Operations.SelectMany(static all => all).Where(one => one.Service == owner || one.Entities?.Contains(owner) == true);
        var own = owner is null ? [] : Operations.Contains($"read-{owner}") ? Operations[$"read-{owner}"] : named;
        return own.Select(static one => one.Service).Distinct().ToArray() is [var only] ? only : null;
    }

    private DescribedOperation? Find(string? service, string name, string? owner)
    {
        // A partial list may lack the class's own service. An operation of that name in another machine must not take its place.
        var everywhere = Operations.SelectMany(static named => named).ToArray();
        var all = Array.FindAll(everywhere, one => service is null
            ? owner is null || (one.Entities?.Contains(owner) ?? one.IsOfClass)
            : one.Service == service);
        var found = Array.FindAll(all, one => one.Name == name);
        var offered = Array.FindAll(found, static one => one.Removed is null);
        if (offered is [var only])
        {
            return only;
        }

        _problems.Add(
            offered.Length > 1 ? $"Several services have it: {List(offered.Select(static one => one.Service))}. Name one of them."
            : found.Length > 0 ? $"It was removed: {found[0].Removed}"
            : service is null && owner is not null ? $"This client may not call it in a service of '{owner}'."
            : all.Length == 0 ? $"The cluster has no service '{service}'. It has {List(everywhere.Select(static one => one.Service))}."
            : Operations[name].Any() ? $"Service '{service}' lacks it. Service '{Operations[name].First().Service}' has it."
            : "There is no such operation. Rename the method, or give it [CsmrName]. The operations are "
                + $"{List(all.Where(static one => one.Removed is null).Select(static one => one.Name))}.");
        return null;
    }

    private void CheckArguments(OperationMethod method, DescribedOperation operation)
    {
        foreach (var (name, _, type) in method.Arguments)
        {
            if (Array.Find(operation.Arguments, one => one.Name == name) is not { } declared)
            {
                _problems.Add(
                    $"There is no argument '{name}'. The arguments are {List(operation.Arguments.Select(static one => one.Name))}.");
            }
            else if (!type.ContainsGenericParameters)
            {
                CheckKind($"The argument '{name}'", type, declared);
            }
        }

        _problems.AddRange(operation.Arguments
            .Where(declared => !declared.Optional && !method.Arguments.Any(argument => argument.Name == declared.Name))
            .Select(static declared => $"The method needs a parameter for the argument '{declared.Name}'."));
    }

    private void CheckAnswer(Type type, DescribedOperation operation)
    {
        if (operation.Answer is not [var result, ..])
        {
            _problems.Add("The operation has no result. Return Task.");
            return;
        }

        var contract = _format.GetContract(type);
        IsWholeAnswer = contract.IsWholeAnswer(result.Type is "record" or "json", operation.Answer.Length);
        if (IsWholeAnswer)
        {
            CheckMembers(contract, operation.Answer);
        }
        else
        {
            CheckField("The result", type, result);
        }
    }

    private void CheckField(string subject, Type type, DescribedValue declared)
    {
        if (!CheckKind(subject, type, declared))
        {
            return;
        }

        // Any JSON may be null by its declaration. The author of the interface knows better.
        if (declared is { Nullable: true, Type: not "json" } && type.IsValueType && Nullable.GetUnderlyingType(type) is null
            && type != typeof(JsonElement))
        {
            _problems.Add($"{subject} can be null. Use {Show(type)}?.");
        }

        var contract = _format.GetContract(type);
        if (contract is { Kind: JsonTypeInfoKind.Enumerable, ElementType: { } element } && declared.Element is not null)
        {
            CheckField("An item of the list", element, declared.Element);
        }
        else if (contract.Kind == JsonTypeInfoKind.Object && declared.Fields is not null)
        {
            CheckMembers(contract, declared.Fields);
        }
    }

    // A member without a field would keep its default, and look like a real 0 or null.
    private void CheckMembers(JsonTypeInfo contract, DescribedValue[] fields)
    {
        var filled = contract.Properties.Where(static one => one.Set is not null || one.AssociatedParameter is not null);
        foreach (var member in filled.Where(static one => !one.IsExtensionData))
        {
            if (Array.Find(fields, field => member.HasName(field.Name)) is not { } declared)
            {
                var names = List(fields.Select(static one => one.Name));
                _problems.Add($"{Show(contract.Type)} has the member '{member.Name}', but the fields are {names}.");
            }
            else if (member.CustomConverter is null)
            {
                CheckField($"The field '{declared.Name}'", member.PropertyType, declared);
            }
        }
    }

    private bool CheckKind(string subject, Type type, DescribedValue declared)
    {
        var fits = declared.Type is not ("string" or "long" or "bool" or "list" or "record")
            || (FindDeclared(_format.GetContract(type)) ?? declared.Type) == declared.Type;
        if (!fits)
        {
            _problems.Add($"{subject} is a {declared.Type}, which does not fit {Show(type)}.");
        }

        return fits;
    }
}
