using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;

namespace Csmr.Client;

/// <summary>A method of an application's interface, read as the call of an operation.</summary>
internal sealed class OperationMethod
{
    private const string Suffix = "Async";

    private static readonly ConcurrentDictionary<MethodInfo, OperationMethod> Known = new();

    private readonly int _options;
    private readonly int _token;

    private OperationMethod(MethodInfo method)
    {
        Title = $"{method.DeclaringType!.Name}.{method.Name}";
        var parameters = method.GetParameters();
        _options = Array.FindIndex(parameters, static parameter => parameter.ParameterType == typeof(CallOptions));
        _token = Array.FindIndex(parameters, static parameter => parameter.ParameterType == typeof(CancellationToken));
        Class = method.DeclaringType.GetCustomAttribute<CsmrClassAttribute>()?.Name;
        var name = method.GetCustomAttribute<CsmrNameAttribute>()?.Name ?? ToOperation(method.Name);
        Operation = Class is null ? name : JsonNamingPolicy.KebabCaseLower.ConvertName(name);
        Arguments = [.. parameters.Where(parameter => parameter.Position != _options && parameter.Position != _token).Select(ReadArgument)];
        if (FindProblem(method) is { } problem)
        {
            throw new NotSupportedException($"{Title} cannot call an operation. {problem}");
        }

        Result = method.ReturnType.GenericTypeArguments.FirstOrDefault();
        Typed = Result is null || Result.ContainsGenericParameters
            ? static call => call
            : typeof(OperationMethod).GetMethod(nameof(CastAsync))!.MakeGenericMethod(Result).CreateDelegate<Func<Task<object?>, Task>>();
    }

    /// <summary>The names of the interface and of the method, for messages.</summary>
    public string Title { get; }

    /// <summary>The entity or class of operations of which the method was generated; null if a person has written it.</summary>
    public string? Class { get; }

    public string Operation { get; }

    public IReadOnlyList<(string Name, int Position, Type Type)> Arguments { get; }

    /// <summary>The type of the task's result; null if it has none.</summary>
    public Type? Result { get; }

    /// <summary>Converts a call to the task that the method returns.</summary>
    public Func<Task<object?>, Task> Typed { get; }

    /// <summary>Reads a method. Throws <see cref="NotSupportedException"/> if it cannot call an operation.</summary>
    public static OperationMethod Of(MethodInfo method) => Known.GetOrAdd(method, static method => new OperationMethod(method));

    /// <summary>Returns the operation of a method without an attribute: <c>place-order</c> for <c>PlaceOrderAsync</c>.</summary>
    public static string ToOperation(string method) => JsonNamingPolicy.KebabCaseLower.ConvertName(
        method.Length > Suffix.Length && method.EndsWith(Suffix, StringComparison.Ordinal) ? method[..^Suffix.Length] : method);

    public static async Task<T> CastAsync<T>(Task<object?> call) => (T)(await call.ConfigureAwait(false))!;

    public Dictionary<string, object?> ListArguments(object?[] values, JsonSerializerOptions format)
    {
        var arguments = new Dictionary<string, object?>(StringComparer.Ordinal);
        foreach (var (name, position, type) in Arguments)
        {
            if (DeclaredValue.ToArgument(values[position], type, format) is { } value)
            {
                arguments[name] = value;
            }
        }

        return arguments;
    }

    public CallOptions? GetOptions(object?[] values) => _options < 0 ? null : (CallOptions?)values[_options];

    public CancellationToken GetToken(object?[] values) => _token < 0 ? default : (CancellationToken)values[_token]!;

    private (string Name, int Position, Type Type) ReadArgument(ParameterInfo parameter)
    {
        var name = parameter.GetCustomAttribute<CsmrNameAttribute>()?.Name ?? parameter.Name!;
        return (Class is null ? name : JsonNamingPolicy.CamelCase.ConvertName(name), parameter.Position, parameter.ParameterType);
    }

    private string? FindProblem(MethodInfo method) =>
        method.IsSpecialName ? "It belongs to a property or an event. Write a method."
        : !method.IsAbstract ? "It has a body. Write an extension method instead."
        : method.ReturnType != typeof(Task)
            && !(method.ReturnType.IsGenericType && method.ReturnType.GetGenericTypeDefinition() == typeof(Task<>))
            ? "It must return Task or Task<T>."
        : Arguments.Any(static argument => argument.Type.IsByRef || argument.Type.IsByRefLike)
            ? "Its parameters must be plain values, without ref, in, out or spans."
        : Arguments.Any(static argument => argument.Type == typeof(CallOptions) || argument.Type == typeof(CancellationToken))
            ? $"It may have only one {nameof(CallOptions)} and one {nameof(CancellationToken)}."
        : Arguments.CountBy(static argument => argument.Name).FirstOrDefault(static name => name.Value > 1).Key is { } twice
            ? $"Two of its parameters have the name '{twice}'."
        : null;
}
