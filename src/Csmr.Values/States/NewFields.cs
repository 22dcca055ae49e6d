using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.States;

/// <summary>
/// Gives the fields that a stored object lacks their first values, if its class has no constructor without parameters. Only a constructor
/// runs initializers, so one makes a second object of the stored values, and the new fields are copied from there.
/// </summary>
internal static class NewFields
{
    // For each object that is being read, the fields that the JSON had.
    [ThreadStatic]
    private static Stack<bool[]>? _read;

    /// <summary>Forgets the objects of a read that has failed.</summary>
    public static void Reset() => _read?.Clear();

    public static object? GetDefault(ParameterInfo parameter)
    {
        var type = Nullable.GetUnderlyingType(parameter.ParameterType) ?? parameter.ParameterType;
        return parameter is not { HasDefaultValue: true, DefaultValue: { } given } ? null
            : type.IsEnum ? Enum.ToObject(type, given)
            : given;
    }

    /// <summary>Changes a contract whose first properties are these fields.</summary>
    public static void Fill(JsonTypeInfo info, StoredField[] fields) => Fill(info, fields, ignored: []);

    /// <summary>
    /// Also gives numbers and texts with <c>[JsonIgnore]</c> their first values. Other such fields stay null, because they could refer to
    /// the second object.
    /// </summary>
    public static void FillWithIgnored(JsonTypeInfo info, StoredField[] fields) => Fill(info, fields,
    [
        .. StoredField.ListAll(info.Type)
            .Where(static one => !one.IsStored && (one.Field.FieldType.IsValueType || one.Field.FieldType == typeof(string))),
    ]);

    private static void Fill(JsonTypeInfo info, StoredField[] fields, StoredField[] ignored)
    {
        var constructor = info.Type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(one => one.GetParameters() is not [var only] || only.ParameterType != info.Type)
            .MaxBy(static one => (one.IsPublic, one.GetParameters().Length, -one.MetadataToken));
        if (constructor is null)
        {
            return;
        }

        foreach (var (index, property) in info.Properties.Index())
        {
            var set = property.Set!;
            property.Set = (owner, value) =>
            {
                set(owner, value);
                _read!.Peek()[index] = true;
            };
        }

        info.OnDeserializing += _ => (_read ??= []).Push(new bool[fields.Length]);
        info.OnDeserialized += owner =>
        {
            var isRead = _read!.Pop();
            var isWhole = !isRead.Contains(false);
            if (isWhole && ignored.Length == 0)
            {
                return;
            }

            if (Construct(constructor, owner, [.. fields.Where((_, index) => isRead[index])], isWhole) is { } made)
            {
                foreach (var missing in fields.Where((_, index) => !isRead[index]).Concat(ignored))
                {
                    missing.Field.SetValue(owner, missing.Field.GetValue(made));
                }
            }
        };
    }

    private static object? Construct(ConstructorInfo constructor, object owner, StoredField[] read, bool mayFail)
    {
        try
        {
            return constructor.Invoke([.. constructor.GetParameters().Select(FindArgument)]);
        }
        catch (TargetInvocationException cause)
        {
            return mayFail ? null : throw new JsonException("The constructor refuses the stored values.", cause);
        }

        object? FindArgument(ParameterInfo parameter) => read
            .Where(stored => stored.WrittenName.TrimStart('_').Equals(parameter.Name, StringComparison.OrdinalIgnoreCase))
            .Select(stored => stored.Field.GetValue(owner))
            .Where(value => value is null || parameter.ParameterType.IsInstanceOfType(value))
            .FirstOrDefault(GetDefault(parameter));
    }
}
