using Csmr.Comparing;
using Csmr.Machines;

namespace Csmr.UserCode.Entities;

/// <summary>Converts the arguments that a method gives to a later call or a message.</summary>
internal static class GivenArguments
{
    /// <summary>C# passes a single null, or a single string[], as the array of all arguments.</summary>
    public static object?[] Gather(EntityMethod? method, object?[]? arguments)
    {
        var isOneArray = arguments?.GetType() != typeof(object[])
            && method?.Parameters is [var first, ..] && first.TakesAsCollection(arguments);
        return arguments is null || isOneArray ? [arguments] : arguments;
    }

    public static (string Name, Value Value)[] Write(EntityMethod method, object?[] arguments) =>
        arguments.Length <= method.Parameters.Length
            ? [.. method.Parameters.Zip(arguments, static (parameter, argument) => (parameter.Name, parameter.Write(argument)))]
            : throw new ArgumentException(
                $"{method.Method.Name} takes {method.Parameters.Length} arguments, not {arguments.Length}.", nameof(arguments));

    /// <summary>Reads written arguments back, as the method will get them.</summary>
    /// <returns>Null, or the flaw of an argument.</returns>
    public static string? Check(EntityMethod method, object?[] arguments, (string Name, Value Value)[] written, Action<ValueLoss?> noteLoss)
    {
        if (method.TryBind(parameter => Find(written, parameter.Name), out var arriving) is { } flaw)
        {
            return flaw;
        }

        foreach (var (parameter, argument) in method.Parameters.Zip(arguments))
        {
            noteLoss(parameter.FindLoss(argument, arriving[parameter.Position]));
        }

        return null;
    }

    /// <summary>Marks each null that would otherwise take the default of its parameter.</summary>
    public static (string Name, Value Value)[] KeepNulls(EntityMethod method, (string Name, Value Value)[] written, int level)
    {
        return level < Replay.KeepsValuesWhole ? written : Array.ConvertAll(written, Keep);

        (string, Value) Keep((string Name, Value Value) one) =>
            one.Value.IsNull && Array.Exists(method.Parameters, parameter => parameter.Name == one.Name && parameter.TakesNull)
                ? (one.Name, GivenNull.Value)
                : one;
    }

    public static Value Find((string Name, Value Value)[] written, string name) => Array.Find(written, one => one.Name == name).Value;
}
