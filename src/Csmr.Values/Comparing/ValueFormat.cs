using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>
/// How a program reads and writes the values that it shares with entities: arguments, results, jobs and the payloads of workflows. The JSON
/// has the public members, as at the server. A value comes back as it was, or its type or its writing is refused. Thread-safe.
/// </summary>
[SuppressMessage("Usage", "MA0015", Justification = "The value is an argument of the user's call, whose name is not known here.")]
internal sealed class ValueFormat
{
    // Each message asks, and the search takes longer than the rest of its sending. The table keeps no old build loaded.
    private static readonly ConditionalWeakTable<Type, Type> NamingBases = [];

    private readonly ConcurrentDictionary<Type, string?> _flaws = new();
    private readonly CopyRules _rules;

    /// <summary>Makes the format.</summary>
    /// <param name="basis">Its names and converters.</param>
    public ValueFormat(JsonSerializerOptions basis)
    {
        var resolver = JsonTypeInfoResolver.Combine(
            new TypedIds(runsConstructors: false), basis.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver());
        Contracts = new JsonSerializerOptions(basis)
        {
            IncludeFields = true,
            TypeInfoResolver = resolver.WithAddedModifier(WholeObjects.Read),
        };
        Contracts.MakeReadOnly();
        _rules = new CopyRules(Contracts);
        var checking = new JsonSerializerOptions(Contracts)
        {
            Converters = { new ReadOnlyCollections() },
            TypeInfoResolver = Contracts.TypeInfoResolver!.WithAddedModifier(contract => CopyCheck.Add(contract, Contracts)),
        };
        Reading = new JsonSerializerOptions(checking) { Converters = { new KnownObjects(Contracts, checking) } };
        Reading.MakeReadOnly();
        Writing = new JsonSerializerOptions(Contracts)
        {
            Converters = { new TextConverter() },
            TypeInfoResolver = Contracts.TypeInfoResolver!.WithAddedModifier(RefuseUnnamedClasses),
        };
        Writing.MakeReadOnly();
    }

    /// <summary>Describes the types. It writes each value without a check.</summary>
    public JsonSerializerOptions Contracts { get; }

    public JsonSerializerOptions Reading { get; }

    /// <summary>It throws an <see cref="ArgumentException"/> for a value that would not come back.</summary>
    public JsonSerializerOptions Writing { get; }

    /// <summary>Finds the base class that names a class with <see cref="JsonDerivedTypeAttribute"/>; else the class itself.</summary>
    public static Type FindNamingBase(Type type) => NamingBases.GetValue(type, SearchNamingBase);

    /// <summary>The serializer would replace half of a surrogate pair without a word.</summary>
    /// <exception cref="ArgumentException">The text has one.</exception>
    public static string RequireText(string text) =>
        ValueComparison.IsText(text) ? text : throw new ArgumentException(ValueLoss.Of(LossKind.Text, "A text").ToString());

    /// <inheritdoc cref="HiddenFields.Find"/>
    public string? FindFlaw(Type type) => _flaws.GetOrAdd(type, static (type, format) => HiddenFields.Find(format.Describe(type)), this);

    /// <summary>Reads a value that may have waited while its class has changed.</summary>
    /// <exception cref="JsonException">It would not be the value that was written.</exception>
    public object? ReadWaiting(JsonElement json, Type type) => (FindFlaw(type) ?? RenamedMembers.Find(json, Describe(type))) is { } flaw
        ? throw new PayloadMisfitException(flaw)
        : json.Deserialize(type, Reading);

    /// <summary>Writes a value for a reader whose type is not known. It may be a base class.</summary>
    /// <exception cref="ArgumentException">It would not come back.</exception>
    public JsonElement Write(object value)
    {
        var declared = FindNamingBase(value.GetType());
        var json = WriteChecked(value, declared);
        RequireCopy(value, json, declared);
        return json;
    }

    /// <summary>Writes a value for a reader of that type.</summary>
    /// <exception cref="ArgumentException">It would not come back.</exception>
    public JsonElement Write(object value, Type declared)
    {
        var json = WriteChecked(value, declared);
        return RequireCopy(value, json, declared) is { } unreadable
            ? throw new ArgumentException($"A {ValueLoss.Name(declared)} cannot be read back. {unreadable.Message}", unreadable)
            : json;
    }

    /// <summary>Compares a value with what a reader makes of its JSON. Returns the reader's exception, if it has one.</summary>
    /// <exception cref="ArgumentException">They differ.</exception>
    public Exception? RequireCopy(object value, JsonElement json, Type declared)
    {
        object? copy;
        try
        {
            copy = json.Deserialize(declared, Reading);
        }
        catch (PayloadMisfitException changed)
        {
            throw new ArgumentException(changed.Message, changed);
        }
        catch (Exception cause) when (cause is JsonException or NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return cause;
        }

        var loss = ValueComparison.FindLoss(_rules, value, copy, declared, $"A {ValueLoss.Name(value.GetType())}");
        return loss is null ? null : throw new ArgumentException(loss.ToString());
    }

    private static Type SearchNamingBase(Type type)
    {
        var bases = new List<Type>();
        for (var above = type.BaseType; above is not null; above = above.BaseType)
        {
            bases.Add(above);
        }

        bases.AddRange(type.GetInterfaces().OrderBy(static one => one.FullName, StringComparer.Ordinal));
        return bases.Find(one => one.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false)
            .Any(named => named.DerivedType == type && named.TypeDiscriminator is not null)) ?? type;
    }

    // An interface with members is a view that the author has chosen.
    private static void RefuseUnnamedClasses(JsonTypeInfo declared)
    {
        if (declared is not { Kind: JsonTypeInfoKind.Object, Type: { IsSealed: false, IsInterface: false } })
        {
            return;
        }

        declared.OnSerializing += value =>
        {
            if (value.GetType() != declared.Type
                && declared.Options.GetTypeInfo(value.GetType()).Properties.Count > declared.Properties.Count)
            {
                throw new ArgumentException(ValueLoss.Of(LossKind.Type, $"A {ValueLoss.Name(value.GetType())}").ToString());
            }
        };
    }

    private JsonElement WriteChecked(object value, Type declared) => FindFlaw(value.GetType()) is { } flaw
        ? throw new ArgumentException(flaw)
        : JsonSerializer.SerializeToElement(value, declared, Writing);

    private JsonTypeInfo Describe(Type type) => Contracts.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    private sealed class TextConverter : JsonConverter<string>
    {
        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue(RequireText(value));

        public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WritePropertyName(RequireText(value));
    }
}
