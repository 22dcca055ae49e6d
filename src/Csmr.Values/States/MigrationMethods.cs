using System.Buffers;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Csmr.States;

/// <summary>Reads a stored member as the type of a migration's parameter.</summary>
internal delegate object? MemberReader(string name, JsonElement value, Type type);

/// <summary>A method with <c>[Migration]</c>.</summary>
internal sealed record MigrationMethod(int Number, MethodInfo Method)
{
    /// <summary>For each parameter, the stored member that it takes; null for the entity's key.</summary>
    public (ParameterInfo Parameter, string? Member, bool IsOptional)[] Parameters { get; } =
        Array.ConvertAll(Method.GetParameters(), static parameter => (parameter, FindMember(parameter), IsOptional(parameter)));

    public IEnumerable<string> Taken => Parameters.Select(static one => one.Member).OfType<string>();

    public bool IsRetired { get; } = Method.CustomAttributes.Where(static one => one.AttributeType.Name == "MigrationAttribute")
        .SelectMany(static one => one.NamedArguments).Any(static one => one is { MemberName: "IsRetired", TypedValue.Value: true });

    public string Title => $"{Method.DeclaringType!.Name}.{Method.Name}";

    /// <summary>Returns the first argument of an attribute of entities. Clients do not refer to that package.</summary>
    public static object? FindArgument(IEnumerable<CustomAttributeData> attributes, string name) => attributes
        .FirstOrDefault(one => one.AttributeType.Name == name && one.AttributeType.Namespace == "Csmr.Entities")
        ?.ConstructorArguments.FirstOrDefault().Value;

    private static string? FindMember(ParameterInfo parameter) =>
        FindArgument(parameter.CustomAttributes, "StoredNameAttribute") as string
        ?? (parameter.Name == "key" ? null : StoredField.ToStoredName(parameter.Name!));

    private static bool IsOptional(ParameterInfo parameter) =>
        parameter.HasDefaultValue || new NullabilityInfoContext().Create(parameter).WriteState == NullabilityState.Nullable;
}

/// <summary>
/// The migrations of an entity's class. Each depends only on the key and the stored state, so a replica and a client get the same object.
/// Thread-safe.
/// </summary>
internal sealed class MigrationMethods
{
    private static readonly JsonWriterOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly string _class;
    private readonly int _lastRetired;

    public MigrationMethods(Type entity)
    {
        _class = entity.Name;
        All = [.. List(entity).OrderBy(static one => one.Number)];
        Last = All is [.., var last] ? last.Number : 0;
        _lastRetired = Array.FindLast(All, static one => one.IsRetired)?.Number ?? 0;
    }

    /// <summary>Sorted by number.</summary>
    public MigrationMethod[] All { get; }

    /// <summary>The number of the last one; 0 if there is none.</summary>
    public int Last { get; }

    public static bool IsMigration(MethodInfo method) => FindNumber(method) is not null;

    public static IEnumerable<MigrationMethod> List(Type? entity) => entity is null ? [] :
    [
        .. List(entity.BaseType),
        .. from method in entity.GetMethods(StoredField.Own | BindingFlags.Static).OrderBy(static one => one.MetadataToken)
           let number = FindNumber(method)
           where number is not null
           select new MigrationMethod(number.Value, method),
    ];

    /// <summary>Lists those that a state still needs.</summary>
    public MigrationMethod[] After(int passed) => Array.FindAll(All, one => one.Number > passed);

    /// <summary>Tells why this class cannot take a state that has passed a migration; null if it can.</summary>
    public string? FindGap(int passed) =>
        passed > Last ? $"has passed migration {passed}, which this build of {_class} lacks"
        : passed < Last && passed + 1 < All[0].Number ? $"needs migration {passed + 1}, which this build of {_class} lacks"
        : passed < _lastRetired ? $"needs migration {_lastRetired}, which this build of {_class} has retired"
        : null;

    /// <summary>Divides a stored state between the class and the parameters of its open migrations.</summary>
    /// <param name="key">The entity's key.</param>
    /// <param name="json">The state, with its marks.</param>
    /// <param name="read">Reads a member that is not null.</param>
    /// <returns>The members that no migration takes, and the code that runs the migrations on their object.</returns>
    /// <exception cref="JsonException">The message says which parameter does not fit.</exception>
    public (byte[] Others, Action<object> Run) Prepare(string key, ReadOnlySpan<byte> json, MemberReader read)
    {
        var open = After(StateMarks.ReadMigration(json));
        var own = StateMarks.Remove(json);
        if (open.Length == 0)
        {
            return (own.ToArray(), static _ => { });
        }

        var state = JsonElement.Parse(own);
        var calls = Array.ConvertAll(open, migration => (migration.Method, Arguments: Bind(migration, key, state, read)));
        return (WriteWithout(state, [.. open.SelectMany(static one => one.Taken)]), Run);

        void Run(object entity)
        {
            foreach (var (method, arguments) in calls)
            {
                method.Invoke(entity, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);
            }
        }
    }

    private static int? FindNumber(MethodInfo method) =>
        MigrationMethod.FindArgument(method.CustomAttributes, "MigrationAttribute") as int?;

    private static object?[] Bind(MigrationMethod migration, string key, JsonElement state, MemberReader read)
    {
        return Array.ConvertAll(migration.Parameters, one => one.Member is null ? key : Read(one.Parameter, one.Member, one.IsOptional));

        object? Read(ParameterInfo parameter, string member, bool isOptional)
        {
            if (!state.TryGetProperty(member, out var value) || value.ValueKind == JsonValueKind.Null)
            {
                return !isOptional ? throw Misfit(member, "is missing or null. Give the parameter a default")
                    : value.ValueKind == JsonValueKind.Null && (!parameter.ParameterType.IsValueType || IsNullable(parameter)) ? null
                    : NewFields.GetDefault(parameter);
            }

            try
            {
                return read(member, value, parameter.ParameterType);
            }
            catch (JsonException)
            {
                throw Misfit(member, "does not fit the parameter. A JsonElement takes any value");
            }
        }

        MigrationMisfitException Misfit(string member, string flaw) => new($"The stored member '{member}' for {migration.Title} {flaw}.");

        static bool IsNullable(ParameterInfo parameter) => Nullable.GetUnderlyingType(parameter.ParameterType) is not null;
    }

    private static byte[] WriteWithout(JsonElement state, string[] taken)
    {
        // The writer would add 4 KiB to a buffer that is nearly full.
        var json = new ArrayBufferWriter<byte>(JsonMarshal.GetRawUtf8Value(state).Length + 256);
        using (var writer = new Utf8JsonWriter(json, Unescaped))
        {
            writer.WriteStartObject();
            foreach (var member in state.EnumerateObject().Where(member => !taken.Contains(member.Name)))
            {
                writer.WritePropertyName(member.Name);
                writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(member.Value), skipInputValidation: true);
            }

            writer.WriteEndObject();
        }

        return json.WrittenSpan.ToArray();
    }
}

/// <summary>A stored member does not fit the parameter of a migration. The message is the same in each version of .NET.</summary>
#pragma warning disable CA1032, RCS1194 // It has no use without a message.
internal sealed class MigrationMisfitException(string message) : JsonException(message);
#pragma warning restore CA1032, RCS1194
