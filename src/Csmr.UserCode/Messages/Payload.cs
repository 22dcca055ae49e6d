using Csmr.Comparing;
using Csmr.Machines;

namespace Csmr.UserCode.Messages;

/// <summary>The body of a job, or the input or event of a workflow.</summary>
/// <param name="Value">The object; null for none.</param>
/// <param name="Declared">The type as which it is written.</param>
internal readonly record struct Payload(object? Value, Type Declared)
{
    public static Payload Of(object? value, int level)
    {
        var type = value?.GetType() ?? typeof(object);
        return new Payload(value, level >= Replay.KeepsValuesWhole ? ValueFormat.FindNamingBase(type) : type);
    }
}
