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
    private readonly Lazy<string?> _loss;

    private OperationMethod(MethodInfo method)
    {
        Title = $"{method.DeclaringType!.Name}.{method.Name}";
        var parameters = method.GetParameters();
        _options = Array.FindIndex(parameters, static parameter => parameter.ParameterType == typeof(CallOptions));
        _token = Array.FindIndex(parameters, static parameter => parameter.ParameterType == typeof(CancellationToken));
        Class = method.DeclaringType.GetCustomAttribute<CsmrClassAttribute>()?.Name;
        var name = method.GetCustomAttribute<CsmrNameAttribute>()?.Name ?? ToOperation(method.Name);
        Operation = Class is null ? name : JsonNamingPolicy.KebabCaseLower.ConvertName(name);
        var given = parameters.Where(parameter => parameter.Position != _options && parameter.Position != _token);
        Arguments = [.. given.Select(parameter => MethodArgument.Of(parameter, isGenerated: Class is not null))];
        if (FindProblem(method) is { } problem)
        {
            throw new NotSupportedException($"{Title} cannot call an operation. {problem}");
        }

        Result = method.ReturnType.GenericTypeArguments.FirstOrDefault();
        _loss = new Lazy<string?>(FindLoss);
        Typed = Result is null || Result.ContainsGenericParameters
            ? static call => call
            : typeof(OperationMethod).GetMethod(nameof(CastAsync))!.MakeGenericMethod(Result).CreateDelegate<Func<Task<object?>, Task>>();
    }

    /// <summary>The names of the interface and of the method, for messages.</summary>
    public string Title { get; }

    /// <summary>The entity or class of operations of which the method was generated; null if a person has written it.</summary>
    public string? Class { get; }

    public string Operation { get; }

    public IReadOnlyList<MethodArgument> Arguments { get; }

    /// <summary>The type of the task's result; null if it has none.</summary>
    public Type? Result { get; }

    /// <summary>Why an argument or the result of a generated method would not come back; null if all do.</summary>
    public string? Loss => _loss.Value;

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
        foreach (var argument in Arguments)
        {
            argument.AddTo(arguments, values[argument.Position], format);
        }

        return arguments;
    }

    public CallOptions? GetOptions(object?[] values) => _options < 0 ? null : (CallOptions?)values[_options];

    public CancellationToken GetToken(object?[] values) => _token < 0 ? default : (CancellationToken)values[_token]!;

    private string? FindLoss()
    {
        var types = Class is null ? [] : Arguments.Select(static argument => argument.Type).Append(Result).OfType<Type>();
        var flaw = types.Select(InterfaceFormat.OfClasses.FindFlaw).FirstOrDefault(static one => one is not null);
        return flaw is null ? null : $"{Title} was not called, because a value would not come back. {flaw}";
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
