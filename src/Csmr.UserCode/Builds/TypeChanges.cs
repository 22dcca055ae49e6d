using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Builds;

/// <summary>How the reader of a value treats its members.</summary>
internal enum StoredForm
{
    /// <summary>It keeps unknown ones, and fills new ones. <see cref="Renames"/> compares their names.</summary>
    State,

    /// <summary>The argument of a later call or a message. It refuses an unknown one, and a missing one without a default.</summary>
    Argument,

    /// <summary>A job, or a value of a workflow. It skips unknown ones.</summary>
    Payload,
}

/// <summary>A member or parameter that holds a value.</summary>
/// <param name="Name">Its stored name.</param>
/// <param name="Owner">What has it, for people.</param>
/// <param name="Confirming">The class whose attributes can confirm a change.</param>
internal sealed record StoredPlace(string Name, string Owner, Type Confirming)
{
    /// <summary>That class in the earlier build. A confirmation that it has was meant for an earlier change.</summary>
    public Type? ConfirmedBefore { get; init; }

    public bool IsRetyped => CountRetypes(Confirming) > CountRetypes(ConfirmedBefore);

    public bool IsRemoved => StoredNames.FindRemoved(Confirming).Contains(Name);

    public string DescribeLoss(string advice) => $"'{Name}' is gone from {Owner}, but stored or waiting data may have it. {advice} "
        + $"If none has, put [RemovedMembers(\"{Name}\")] at {ValueLoss.Name(Confirming)}.";

    public string? DescribeRetype(string change) => IsRetyped ? null
        : $"'{Name}' of {Owner} {change}, so stored or waiting values may not fit. Keep its type, or add a member with another name. "
            + (CountRetypes(ConfirmedBefore) > 0
                ? $"If all values fit, name it once more in [RetypedMembers] at {ValueLoss.Name(Confirming)}."
                : $"If all values fit, put [RetypedMembers(\"{Name}\")] at {ValueLoss.Name(Confirming)}.");

    private int CountRetypes(Type? owner) =>
        owner?.GetCustomAttributes<RetypedMembersAttribute>().SelectMany(static one => one.Names).Count(name => name == Name) ?? 0;
}

/// <summary>G7: finds a change of a type after which an old value is unreadable, or means something else.</summary>
/// <param name="earlier">Describes the types of the earlier build.</param>
/// <param name="next">Describes those of the next one.</param>
/// <param name="form">How the values are read.</param>
internal sealed class TypeChanges(JsonSerializerOptions earlier, JsonSerializerOptions next, StoredForm form)
{
    // A generic type may have a property of an ever longer type.
    private const int PairsMax = 2000;

    private readonly HashSet<(Type Was, Type Now)> _seen = [];
    private readonly List<(JsonPropertyInfo Member, StoredPlace Place)> _lost = [];
    private readonly List<JsonPropertyInfo> _gained = [];

    /// <summary>Finds the field or property of a member.</summary>
    public Func<JsonPropertyInfo, ICustomAttributeProvider?> FindDeclaration { get; init; } = static member => member.AttributeProvider;

    /// <summary>Whether a migration takes the member of a class of the earlier build.</summary>
    public Func<Type, string, bool> IsMigrated { get; init; } = static (_, _) => false;

    /// <summary>Returns sentences with the advice; null if each old value means the same.</summary>
    public string? Compare(Type was, Type now, StoredPlace place)
    {
        _seen.Clear();
        _lost.Clear();
        _gained.Clear();
        return Find(was, now, place) ?? FindMoved();
    }

    // A member may have gone into a nested object, or out of one.
    private string? FindMoved() => (
        from lost in _lost
        from gained in _gained
        where lost.Member.DeclaringType.Name != gained.DeclaringType.Name
        where lost.Member.Name == gained.Name || Name(lost.Member.PropertyType) == Name(gained.PropertyType)
            || WiderTypes.Holds(DeclaredTypes.Plain(gained.PropertyType), DeclaredTypes.Plain(lost.Member.PropertyType))
        select lost.Place.DescribeLoss(
            $"If it is '{gained.Name}' of {ValueLoss.Name(gained.DeclaringType)} now, keep both, and let your code copy it.")).FirstOrDefault();

    private string? Find(Type wasDeclared, Type nowDeclared, StoredPlace place)
    {
        var was = earlier.GetTypeInfo(DeclaredTypes.Plain(wasDeclared));
        var now = next.GetTypeInfo(DeclaredTypes.Plain(nowDeclared));
        if (now.Type == typeof(JsonElement))
        {
            return null;
        }

        var losesNull = now.Type == nowDeclared && now.Type.IsValueType && !(was.Type == wasDeclared && was.Type.IsValueType);
        if (losesNull || was.Kind != now.Kind || !Fits(was, now))
        {
            return place.DescribeRetype($"was {Name(wasDeclared)} and is {Name(nowDeclared)}");
        }

        return was.Kind switch
        {
            JsonTypeInfoKind.Object => _seen.Count < PairsMax && _seen.Add((was.Type, now.Type)) ? FindInObject(was, now, place) : null,
            JsonTypeInfoKind.None => was.Type.IsEnum ? EnumChanges.Find(was, now, place) : null,
            _ => FindInKeys(was, now, place) ?? Find(was.ElementType!, now.ElementType!, place),
        };
    }

    private static string Name(Type type) =>
        Nullable.GetUnderlyingType(type) is { } plain ? $"{Name(plain)}?"
        : type.IsGenericType ? $"{ValueLoss.Name(type)}<{string.Join(", ", type.GenericTypeArguments.Select(Name))}>"
        : type.Name;

    private static bool Fits(JsonTypeInfo was, JsonTypeInfo now) => was.Kind switch
    {
        JsonTypeInfoKind.None => FitsAsValue(was.Type, now.Type),

        // A set would drop an item that a list has twice, and a sorted collection would give them another order.
        JsonTypeInfoKind.Enumerable => !IsSet(now.Type) || (IsSet(was.Type) && (IsSorted(was.Type) || !IsSorted(now.Type))),
        JsonTypeInfoKind.Object => !now.Type.IsAbstract || was.Type.IsAbstract,
        _ => true,
    };

    private static bool IsSet(Type collection) => ValueLoss.Name(collection).EndsWith("Set", StringComparison.Ordinal);

    private static bool IsSorted(Type collection) => collection.Name.Contains("Sorted", StringComparison.Ordinal);

    // Only its name and its fields tell of a type with a converter of its own.
    private static bool FitsAsValue(Type was, Type now) => (was.IsEnum, now.IsEnum) switch
    {
        (true, true) => !was.IsDefined(typeof(FlagsAttribute)) || now.IsDefined(typeof(FlagsAttribute)),
        (false, false) => (was.Name == now.Name && HoldsItsId(was, now)) || WiderTypes.Holds(now, was),
        _ => false,
    };

    private static bool HoldsItsId(Type was, Type now) =>
        TypedIds.FindField(was) is not { } known || TypedIds.FindField(now) is not { } id || FitsAsValue(known.FieldType, id.FieldType);

    private static List<JsonPropertyInfo> ListMembers(JsonTypeInfo type) =>
        type.Type.IsAbstract ? [] : [.. type.Properties.Where(static member => member is { Get: not null, IsExtensionData: false })];

    private static bool IsComputed(JsonPropertyInfo member) => !TypeFields.MayBeKept(member);

    // A typed id is written as the value in it.
    private string? FindInKeys(JsonTypeInfo was, JsonTypeInfo now, StoredPlace place)
    {
        return was.KeyType is null ? null : Find(GetWrittenKey(was), GetWrittenKey(now), place);

        static Type GetWrittenKey(JsonTypeInfo map) =>
            TypedIds.IsDictionaryWithIds(map.Type) ? TypedIds.FindField(map.KeyType!)!.FieldType : map.KeyType!;
    }

    private string? FindInObject(JsonTypeInfo was, JsonTypeInfo now, StoredPlace place)
    {
        var members = ListMembers(now);
        var known = ListMembers(was).FindAll(member => !IsMigrated(was.Type, member.Name));
        var gained = members.FindAll(member => !known.Exists(one => one.Name == member.Name) && !IsComputed(member));
        _gained.AddRange(gained);
        var flaws = known.Select(member => members.Find(one => one.Name == member.Name) is { } kept
            ? FindInMember(member, kept, At(member.Name))
            : FindLost(member, gained, At(member.Name)));
        return flaws.FirstOrDefault(static flaw => flaw is not null) ?? FindRequired(gained, now.Type) ?? FindInDerived(was, now, place);

        // An anonymous type can have no attribute.
        StoredPlace At(string name) => now.Type.Name[0] == '<'
            ? place with { Name = name }
            : new(name, ValueLoss.Name(now.Type), now.Type) { ConfirmedBefore = was.Type };
    }

    private string? FindInMember(JsonPropertyInfo was, JsonPropertyInfo now, StoredPlace place)
    {
        if (was.CustomConverter is not null || now.CustomConverter is not null)
        {
            var isSame = was.CustomConverter?.GetType().Name == now.CustomConverter?.GetType().Name
                && Name(was.PropertyType) == Name(now.PropertyType);
            return isSame ? EnumChanges.FindBehindConverter(was, now, place) : place.DescribeRetype("has another converter or type");
        }

        var losesNull = form == StoredForm.Argument
            ? was.IsGetNullable && !now.IsGetNullable
            : !now.PropertyType.IsValueType && Declarations.LosesNull(FindDeclaration(was), FindDeclaration(now));
        var change = losesNull ? "cannot be null any more"
            : Declarations.FindMovedItem(FindDeclaration(was), FindDeclaration(now)) ?? FindNewRule(was, now);
        if (change is not null && place.DescribeRetype(change) is { } flaw)
        {
            return flaw;
        }

        return form == StoredForm.Payload && IsComputed(now) ? null : Find(was.PropertyType, now.PropertyType, place);
    }

    private string? FindNewRule(JsonPropertyInfo was, JsonPropertyInfo now) => form == StoredForm.Argument
        ? Declarations.FindNewRule(CallJson.FindAttributes<ValidationAttribute>(was), CallJson.FindAttributes<ValidationAttribute>(now))
        : null;

    private string? FindLost(JsonPropertyInfo lost, List<JsonPropertyInfo> gained, StoredPlace place)
    {
        if (!place.IsRemoved && !IsComputed(lost))
        {
            _lost.Add((lost, place));
        }

        var isHarmless = form == StoredForm.State || (form == StoredForm.Payload && (gained.Count == 0 || IsComputed(lost)));
        return isHarmless || place.IsRemoved
            ? null
            : place.DescribeLoss($"For a rename, give the new member the stored name: [property: JsonPropertyName(\"{place.Name}\")].");
    }

    private string? FindRequired(List<JsonPropertyInfo> gained, Type owner) => gained
        .Where(member => member.IsRequired
            && (form == StoredForm.Argument || (form == StoredForm.Payload && member.AssociatedParameter is not { IsNullable: true })))
        .Where(member => owner.Name[0] != '<')
        .Select(member => new StoredPlace(member.Name, ValueLoss.Name(owner), owner))
        .Where(static place => !place.IsRetyped)
        .Select(static place => $"'{place.Name}' is new in {place.Owner}, and waiting data lack it. Give it a default.")
        .FirstOrDefault();

    private string? FindInDerived(JsonTypeInfo was, JsonTypeInfo now, StoredPlace place)
    {
        var (mark, nextMark) = (
            was.PolymorphismOptions?.TypeDiscriminatorPropertyName, now.PolymorphismOptions?.TypeDiscriminatorPropertyName);
        if (mark is not null && nextMark is not null && mark != nextMark && place.DescribeRetype($"had its class in '{mark}'") is { } moved)
        {
            return moved;
        }

        foreach (var derived in was.PolymorphismOptions?.DerivedTypes ?? [])
        {
            var named = new StoredPlace($"{derived.TypeDiscriminator}", $"the derived classes of {ValueLoss.Name(now.Type)}", now.Type);
            var kept = now.PolymorphismOptions?.DerivedTypes.FirstOrDefault(one => $"{one.TypeDiscriminator}" == named.Name).DerivedType;
            var flaw = kept is not null ? Find(derived.DerivedType, kept, place)
                : named.IsRemoved ? null
                : named.DescribeLoss("Keep that name in [JsonDerivedType].");
            if (flaw is not null)
            {
                return flaw;
            }
        }

        return null;
    }
}
