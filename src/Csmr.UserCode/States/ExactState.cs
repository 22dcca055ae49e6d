using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Machines;
using Csmr.States;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.States;

/// <summary>The stored form of an entity.</summary>
/// <param name="Json">What <c>read-…</c> shows.</param>
/// <param name="Notes">What the JSON cannot say (<see cref="StateNotes"/>).</param>
internal readonly record struct EntityBytes(ReadOnlyMemory<byte> Json, ReadOnlyMemory<byte> Notes);

/// <summary>
/// Stores an entity so that it comes back as it was, from <see cref="Replay.ExactValues"/> on. The JSON is that of <see cref="StateJson"/>.
/// Notes beside it keep shared and static objects, and the classes and comparers of collections. If a state has anything that is not
/// known to come back, it is read back and compared. Thread-safe.
/// </summary>
internal sealed class ExactState
{
    private readonly Type _entity;
    private readonly IReadOnlyCollection<string> _trusted;
    private readonly JsonSerializerOptions _writing;
    private readonly ConcurrentDictionary<Type, StaticInstances> _instances = new();
    private readonly ConcurrentDictionary<Type, FieldInfo[]> _fields = new();
    private readonly Lazy<EntityBytes?> _first;

    public ExactState(Type entity, IReadOnlyCollection<string> trusted)
    {
        _entity = entity;
        _trusted = trusted;
        _writing = CreateOptions(static info => StateJson.UseFields(info, StoredField.CreateProperty));
        _first = new Lazy<EntityBytes?>(WriteFirst, LazyThreadSafetyMode.PublicationOnly);
        Types = new StoredTypes(_writing);
        Reading = CreateOptions(info => StateJson.UseFields(info, CreateProperty, NewFields.FillWithIgnored));
    }

    public StoredTypes Types { get; }

    public JsonSerializerOptions Reading { get; }

    /// <summary>The static objects of the entity's code. They are set at its load, before any method can change them.</summary>
    public StaticObjects Statics { get; set; } = new([]);

    public static ValueLoss DescribeDepth(string place) => new(
        place,
        $"is nested more than {CanonicalJson.DepthMax} deep",
        "Keep the objects in a list, and refer to them by a key or a position.");

    public string Name(StatePath path) => path.Name ?? _entity.Name;

    public StaticInstances FindInstances(Type type) =>
        _instances.GetOrAdd(type, static (type, state) => new StaticInstances(state, type), this);

    /// <summary>Makes a new entity. It gets copies of the static collections that its constructor takes.</summary>
    public object Create(out List<StaticInstance>? sharedStatics)
    {
        sharedStatics = null;
        return _first.Value is { } first ? Read(first, out sharedStatics) : Types.Of(_entity).Json.CreateObject!();
    }

    /// <summary>Makes a new object of a stored state.</summary>
    /// <param name="stored">The state.</param>
    /// <param name="sharedStatics">
    /// Its static objects that a method could change; null for none. Give them to <see cref="Repair"/> after the call.
    /// </param>
    /// <exception cref="JsonException">The class cannot take a member.</exception>
    public object Read(EntityBytes stored, out List<StaticInstance>? sharedStatics)
    {
        var reader = new StateReader(this, StateNotes.Read(stored.Notes.Span));
        var entity = reader.Read(StateMarks.Remove(stored.Json.Span), _entity);
        sharedStatics = reader.SharedStatics;
        return entity;
    }

    /// <summary>Reads a stored member that the class may lack, or have with another type.</summary>
    /// <param name="notes">Those of the whole state.</param>
    /// <param name="name">The member's stored name.</param>
    /// <param name="json">Its value.</param>
    /// <param name="type">The type to read.</param>
    /// <param name="sharedStatics">Gets its static objects that a method could change.</param>
    /// <exception cref="JsonException">It does not fit.</exception>
    public object? ReadMember(ReadOnlySpan<byte> notes, string name, JsonElement json, Type type, List<StaticInstance> sharedStatics)
    {
        var reader = new StateReader(this, StateNotes.Read(notes));
        var value = reader.ReadMember(name, json, type);
        sharedStatics.AddRange(reader.SharedStatics ?? []);
        return value;
    }

    /// <summary>Undoes what a method has done to static objects of its state. Returns null if it has changed none.</summary>
    public ValueLoss? Repair(List<StaticInstance> sharedStatics) =>
        sharedStatics.Distinct().Where(one => FindInstances(one.Value.GetType()).Repair(one)).ToArray() is [var changed, ..]
            ? DescribeChange(changed.Name)
            : null;

    public ValueLoss DescribeChange(string staticObject) =>
        new(_entity.Name, $"has changed the static object {staticObject}, which all keys share", "Store a copy of it.");

    public byte[] WriteJson(object value, Type? declared = null) =>
        CanonicalJson.Write(value, _writing.GetTypeInfo(declared ?? value.GetType()));

    /// <summary>Writes a state, and finds what would not come back.</summary>
    /// <param name="entity">The entity.</param>
    /// <param name="mayShare">Whether later calls may get a static object that can change.</param>
    /// <param name="loss">What would differ; null if nothing does.</param>
    /// <returns>The stored form; null if there is none that can be read.</returns>
    public EntityBytes? Write(object entity, bool mayShare, out ValueLoss? loss)
    {
        if (Types.Of(_entity).HasOnlySafeMembers && WriteJson(entity) is var flat && !MayHaveBrokenText(flat))
        {
            loss = null;
            return new EntityBytes(flat, default);
        }

        var walk = new StateWalk(this, mayShare);
        walk.Run(entity);
        loss = walk.Obstacle;
        if (loss is not null || TryWriteJson(entity, out loss) is not { } json)
        {
            return null;
        }

        var stored = new EntityBytes(json, StateNotes.Write(walk.Notes));
        return walk.IsDoubtful || MayHaveBrokenText(json) ? Compare(entity, stored, walk, out loss) : stored;
    }

    /// <summary>Compares a value that is no state, such as an argument, with its copy.</summary>
    public ValueLoss? FindLoss(object? value, object? copy, Type declared, string place) =>
        ValueComparison.FindLoss(new Rules(this, walk: null), value, copy, declared, place);

    // The serializer writes U+FFFD for half of a surrogate pair.
    private static bool MayHaveBrokenText(ReadOnlySpan<byte> json) => json.IndexOf("\ufffd"u8) >= 0;

    private static JsonSerializerOptions CreateOptions(Action<JsonTypeInfo> useFields) =>
        StateJson.CreateOptions(useFields, new UtcDateTimeKeyConverter(), new DateTimeOffsetKeyConverter());

    private JsonPropertyInfo CreateProperty(JsonTypeInfo owner, StoredField stored) =>
        Array.Find(Types.Of(owner.Type).Members, member => member.Field == stored.Field) is { HasConverter: false } found
        && !Types.Of(stored.Field.FieldType).IsPlain
            ? StateReader.CreateProperty(owner, found, Types)
            : StoredField.CreateProperty(owner, stored);

    private EntityBytes? WriteFirst()
    {
        using var apart = Meter.BeginInitializer();
        var (entity, walk) = (Types.Of(_entity).Json.CreateObject!(), new StateWalk(this, mayShare: true));
        walk.Run(entity);
        return walk.HoldsStatics && Write(entity, mayShare: true, out var loss) is { } stored && loss is null ? stored : null;
    }

    private byte[]? TryWriteJson(object entity, out ValueLoss? loss)
    {
        try
        {
            loss = null;
            return WriteJson(entity);
        }
        catch (JsonException cause)
        {
            loss = cause.Path is null
                ? new ValueLoss(
                    _entity.Name, "has two keys of a dictionary with the same JSON", "Look for keys with half of a surrogate pair.")
                : new ValueLoss(_entity.Name, "is nested too deeply, or a converter has refused a value", DescribeDepth("").Advice);
            return null;
        }
    }

    private EntityBytes? Compare(object entity, EntityBytes stored, StateWalk walk, out ValueLoss? loss)
    {
        try
        {
            loss = walk.FindView() ?? ValueComparison.FindLoss(new Rules(this, walk), entity, Read(stored, out _), _entity, _entity.Name);
            return stored;
        }
        catch (UnreadableException flaw)
        {
            loss = ValueLoss.Of(flaw.Kind, Name(flaw.StatePath));
            return null;
        }
        catch (JsonException flaw)
        {
            loss = ValueLoss.Of(LossKind.Value, $"The stored member '{flaw.Path?.TrimStart('$', '.')}' of {_entity.Name}");
            return null;
        }
    }

    private sealed class Rules(ExactState state, StateWalk? walk) : IComparisonRules
    {
        public IEnumerable<FieldInfo> ListFields(Type type) =>
            state._fields.GetOrAdd(type, static type => [.. StateJson.ListFields(type).Select(static stored => stored.Field)]);

        public bool IsOfLibrary(Type type) => state._trusted.Count > 0 && state._trusted.Contains(type.Assembly.GetName().Name);

        public bool HasIdentity(object value) => walk?.HasSeen(value) == true;

        public bool IsStatic(object value) => value is not IEnumerable && state.Statics.Find(value) is not null
            && !ValueComparison.HasOwnEquals(value.GetType()) && !ValueComparison.IsOfDotNet(value.GetType());
    }
}
