using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.States;

namespace Csmr.Client;

/// <summary>Makes an object of an entity's class from its stored state, and migrates it as its group would. Thread-safe.</summary>
internal sealed class EntityFormat
{
    private static readonly ConditionalWeakTable<Type, EntityFormat> Known = [];

    private readonly Type _entity;
    private readonly MigrationMethods _migrations;
    private readonly JsonSerializerOptions _reading;

    private EntityFormat(Type entity)
    {
        _entity = entity;
        _migrations = new MigrationMethods(entity);
        _reading = CreateOptions(static (owner, stored) => StoredField.CreateWithComparer(owner, stored, isReading: true));
        _reading.Converters.Add(new KnownObjects(CreateOptions(StoredField.CreateProperty)));
        var given = MigrationMethod.FindArgument(entity.CustomAttributes, "EntityAttribute");
        Name = given as string ?? JsonNamingPolicy.KebabCaseLower.ConvertName(entity.Name);
    }

    /// <summary>The name of the class in manifests.</summary>
    public string Name { get; }

    /// <inheritdoc cref="MigrationMethods.Last"/>
    public int LastMigration => _migrations.Last;

    public static EntityFormat Of(Type entity) => Known.GetValue(entity, static entity => new EntityFormat(entity));

    /// <summary>Reads a state.</summary>
    /// <exception cref="CsmrInvalidCallException">The class of this program cannot take it.</exception>
    public object Read(string key, JsonElement state)
    {
        var json = Encoding.UTF8.GetBytes(state.GetRawText());
        var passed = StateMarks.ReadMigration(json);
        if (_migrations.FindGap(passed) is { } gap)
        {
            throw Refuse(key, $"It {gap}. Use the build that the servers run.");
        }

        var culture = CultureInfo.CurrentCulture;
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        try
        {
            return passed == _migrations.Last ? ReadFields(json) : Migrate(key, json);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            throw Refuse(key, $"{cause.GetType().Name}: {cause.Message}");
        }
        finally
        {
            CultureInfo.CurrentCulture = culture;
        }
    }

    private static JsonSerializerOptions CreateOptions(Func<JsonTypeInfo, StoredField, JsonPropertyInfo> createProperty) => new()
    {
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        TypeInfoResolver = JsonTypeInfoResolver.Combine(new TypedIds(runsConstructors: false), new DefaultJsonTypeInfoResolver())
            .WithAddedModifier(info => StoredField.TryUseIn(info, createProperty, NewFields.FillWithIgnored)),
        Converters =
        {
            new UtcDateTimeKeyConverter(), new DateTimeOffsetKeyConverter(), new JsonStringEnumConverter(JsonNamingPolicy.CamelCase),
        },
    };

    private object Migrate(string key, byte[] json)
    {
        NewFields.Reset();
        var (others, run) = _migrations.Prepare(key, json, (_, member, type) => member.Deserialize(type, _reading));
        var entity = ReadFields(others);
        run(entity);
        return entity;
    }

    private object ReadFields(byte[] json)
    {
        NewFields.Reset();
        return JsonSerializer.Deserialize(StateMarks.Remove(json), _entity, _reading) ?? throw new JsonException("It is null.");
    }

    private CsmrInvalidCallException Refuse(string key, string reason) =>
        new(OperationProxy.Mismatch, $"The class {_entity.Name} cannot read the entity '{key}'. {reason}") { Certainty = Certainty.Done };
}
