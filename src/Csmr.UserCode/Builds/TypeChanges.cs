using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Builds;

/// <summary>How the reader of a value treats its members.</summary>
internal enum StoredForm
{
    /// <summary>It keeps unknown ones, and fills new ones.</summary>
    State,

    /// <summary>The argument of a later call or a message. It refuses an unknown one, and a missing one without a default.</summary>
    Argument,

    /// <summary>A job, or a value of a workflow. It skips unknown ones.</summary>
    Payload,
}

/// <summary>G7: finds a change of a type after which an old value is unreadable, or means something else.</summary>
/// <param name="form">How the values are read.</param>
internal sealed class TypeChanges(StoredForm form)
{
    private readonly HashSet<(TypeShape Was, TypeShape Now)> _seen = [];
    private readonly List<(MemberShape Member, StoredPlace Place)> _lost = [];
    private readonly List<MemberShape> _gained = [];

    /// <summary>Whether a migration takes the member of a class of the earlier build.</summary>
    public Func<TypeShape, string, bool> IsMigrated { get; init; } = static (_, _) => false;

    /// <summary>Whether any comparison has met a new member. Only the stored values tell if they have one of its name.</summary>
    public bool HasNewMember { get; private set; }

    /// <summary>Whether any comparison has met an enum with other numbers. Only the stored values tell if they have one.</summary>
    public bool HasOtherNumbers { get; private set; }

    /// <summary>The first member with another initial value that any comparison has met.</summary>
    public string? OtherInitial { get; private set; }

    /// <summary>Returns the rest of "'x' of Y", if a tuple has another order or an argument has a new rule.</summary>
    public static string? FindInDeclaration(MemberShape was, MemberShape now) => FindMovedItem(was.Items, now.Items)
        ?? now.Rules?.Where(rule => was.Rules?.Any(known => known.Implies(rule)) != true)
            .Select(static rule => $"has a new or narrower [{rule.Name}]").FirstOrDefault();

    /// <summary>Only the positions of a tuple's items are stored.</summary>
    public static string? FindMovedItem(string?[]? was, string?[]? now) => (was ?? []).Index()
        .Where(item => item.Item is not null && now?.Contains(item.Item) == true && now.ElementAtOrDefault(item.Index) != item.Item)
        .Select(static item => $"has the item '{item.Item}' at another position of its tuple")
        .FirstOrDefault();

    /// <summary>Returns sentences with the advice; null if each old value means the same.</summary>
    public string? Compare(TypeShape was, TypeShape now, StoredPlace place)
    {
        _seen.Clear();
        _lost.Clear();
        _gained.Clear();
        return Find(was, now, place) ?? FindMoved();
    }

    private static bool Fits(TypeShape was, TypeShape now) => was.Kind switch
    {
        JsonTypeInfoKind.None => FitsAsValue(was, now),

        // A set would drop an item that a list has twice, and a sorted collection would give them another order.
        JsonTypeInfoKind.Enumerable =>
            !now.Is(TypeTraits.Set) || (was.Is(TypeTraits.Set) && (was.Is(TypeTraits.Sorted) || !now.Is(TypeTraits.Sorted))),
        JsonTypeInfoKind.Object => !now.Is(TypeTraits.Abstract) || was.Is(TypeTraits.Abstract),
        _ => true,
    };

    // Only its name and its fields tell of a type with a converter of its own.
    private static bool FitsAsValue(TypeShape was, TypeShape now) => (was.Choices, now.Choices) switch
    {
        (not null, not null) => !was.Is(TypeTraits.Flags) || now.Is(TypeTraits.Flags),
        (null, null) => (was.Confirmed.Class == now.Confirmed.Class && HoldsItsId(was, now)) || WiderTypes.Holds(now, was),
        _ => false,
    };

    private static bool HoldsItsId(TypeShape was, TypeShape now) => was.Id is null || now.Id is null || FitsAsValue(was.Id, now.Id);

    /// <summary>Compares two builds of an enum by the JSON that each of its members gets, be that a name or a number.</summary>
    private static string? FindInChoices(TypeShape was, TypeShape now, StoredPlace place)
    {
        if (was.Choices is not { } known || now.Choices is not { } kept)
        {
            return null;
        }

        var lost = known.Values.Except(kept.Values).Select(json => new StoredPlace(json, now.Confirmed.Class, now.Confirmed))
            .FirstOrDefault(static one => !one.IsRemoved);

        // A member that is still there, and whose earlier JSON now belongs to another one.
        var moved = known.Where(one => kept.GetValueOrDefault(one.Key, one.Value) != one.Value && kept.ContainsValue(one.Value))
            .Select(one => place.DescribeRetype($"has stored {one.Key} as {one.Value}, which now means another member"))
            .FirstOrDefault();
        var widened = was.Parts?.Where(one => now.Parts?.GetValueOrDefault(one.Key, one.Value) is { } parts && parts != one.Value)
            .Select(one => place.DescribeRetype($"has stored {one.Key} for {one.Value}, which now means {now.Parts![one.Key]}"))
            .FirstOrDefault();
        return moved ?? widened
            ?? lost?.DescribeLoss($"For a rename, give the new member the stored name: [JsonStringEnumMemberName(\"{lost.Name}\")].");
    }

    // A member may have gone into a nested object, or out of one.
    private string? FindMoved() => (
        from lost in _lost
        from gained in _gained
        where lost.Member.Owner != gained.Owner
        where lost.Member.Name == gained.Name || lost.Member.Type.Plain.Name == gained.Type.Plain.Name
            || WiderTypes.Holds(gained.Type.Plain, lost.Member.Type.Plain)
        select lost.Place.DescribeLoss(
            $"If it is '{gained.Name}' of {gained.Owner.Split('`')[0]} now, keep both, and let your code copy it.")).FirstOrDefault();

    private string? Find(TypeShape wasDeclared, TypeShape nowDeclared, StoredPlace place)
    {
        var was = wasDeclared.Plain;
        var now = nowDeclared.Plain;
        if (now is { Name: nameof(JsonElement) } && now.Is(TypeTraits.OfDotNet))
        {
            return null;
        }

        var losesNull = nowDeclared.Is(TypeTraits.Struct) && !wasDeclared.Is(TypeTraits.Struct);
        if (losesNull || was.Kind != now.Kind || !Fits(was, now))
        {
            return place.DescribeRetype($"was {wasDeclared.Name} and is {nowDeclared.Name}");
        }

        if (was.Kind == JsonTypeInfoKind.None)
        {
            HasOtherNumbers |= EnumNumbers.Differ(was.Id ?? was, now.Id ?? now);
            return FindInChoices(was, now, place);
        }

        // A collection can be its own item.
        return !_seen.Add((was, now)) ? null
            : was.Kind == JsonTypeInfoKind.Object ? FindInObject(was, now, place)
            : FindInItems(was, now, place);
    }

    private string? FindInItems(TypeShape was, TypeShape now, StoredPlace place)
    {
        var flaw = (was.Key is null ? null : Find(was.Key, now.Key!, place)) ?? Find(was.Item!, now.Item!, place);
        _seen.Remove((was, now));
        return flaw;
    }

    private string? FindInObject(TypeShape was, TypeShape now, StoredPlace place)
    {
        var known = Array.FindAll(was.Members, member => !IsMigrated(was, member.Name));
        var gained = Array.FindAll(now.Members, member => !Array.Exists(known, one => one.Name == member.Name) && !member.IsComputed);
        _gained.AddRange(gained);
        HasNewMember |= gained.Length > 0;

        // A rollback gains the names whose removal the later build has confirmed.
        var fresh = Array.FindAll(gained, member => form != StoredForm.State || !was.Confirmed.IsRemoved(member.Name));
        var flaws = known.Select(member => now.Find(member.Name) is { } kept
            ? FindInMember(member, kept, At(member.Name))
            : FindLost(member, fresh, At(member.Name)));
        return flaws.FirstOrDefault(static flaw => flaw is not null) ?? FindRequired(gained, now) ?? FindInDerived(was, now, place);

        // An anonymous type can have no attribute.
        StoredPlace At(string name) => now.Is(TypeTraits.Anonymous)
            ? place with { Name = name }
            : new(name, now.Confirmed.Class, now.Confirmed) { ConfirmedBefore = was.Confirmed };
    }

    private string? FindInMember(MemberShape was, MemberShape now, StoredPlace place)
    {
        OtherInitial ??= InitialValues.FindChange(was, now, place.Owner);
        if (was.Converter is not null || now.Converter is not null)
        {
            var isSame = was.Converter == now.Converter && was.Type.Name == now.Type.Name;
            return isSame ? Find(was.Type, now.Type, place) : place.DescribeRetype("has another converter or type");
        }

        // Code without nullable annotations says nothing. But the reader of an argument refuses a null by its own annotation.
        var wasNullable = form == StoredForm.Argument
            ? was.Nullability != NullabilityState.NotNull
            : was.Nullability == NullabilityState.Nullable;
        var losesNull = wasNullable && now.Nullability == NullabilityState.NotNull && (form == StoredForm.Argument || !IsStruct(now));
        var losesNullItems = form == StoredForm.State && now.Type.Item?.Is(TypeTraits.Struct) == false
            && (was.ItemNullability, now.ItemNullability) is (NullabilityState.Nullable, NullabilityState.NotNull);
        var change = losesNull ? "cannot be null any more"
            : losesNullItems ? "cannot have null items any more"
            : form == StoredForm.Argument ? FindInDeclaration(was, now)
            : FindMovedItem(was.Items, now.Items);
        return place.DescribeRetype(change) ?? (form == StoredForm.Payload && now.IsComputed ? null : Find(was.Type, now.Type, place));

        static bool IsStruct(MemberShape member) => member.Type.Plain.Is(TypeTraits.Struct);
    }

    private string? FindLost(MemberShape lost, MemberShape[] gained, StoredPlace place)
    {
        if (!place.IsRemoved && !lost.IsComputed)
        {
            _lost.Add((lost, place));
        }

        if (place.IsRemoved || (form != StoredForm.Argument && (gained is [] || lost.IsComputed)))
        {
            return null;
        }

        return form == StoredForm.State
            ? Renames.Describe(place.Owner, lost.Name, place.Owner, gained[0].Name, StoredNames.KeepField)
            : place.DescribeLoss($"For a rename, give the new member the stored name: [property: JsonPropertyName(\"{place.Name}\")].");
    }

    private string? FindRequired(MemberShape[] gained, TypeShape owner) => gained
        .Where(member => member.IsRequired && !owner.Is(TypeTraits.Anonymous)
            && (form == StoredForm.Argument || (form == StoredForm.Payload && member.Nullability == NullabilityState.NotNull)))
        .Select(member => new StoredPlace(member.Name, owner.Confirmed.Class, owner.Confirmed))
        .Where(static place => !place.IsRetyped)
        .Select(static place => $"'{place.Name}' is new in {place.Owner}, and waiting data lack it. Give it a default.")
        .FirstOrDefault();

    private string? FindInDerived(TypeShape was, TypeShape now, StoredPlace place)
    {
        if (was.Mark is { } mark && now.Mark is { } other && mark != other
            && place.DescribeRetype($"had its class in '{mark}'") is { } moved)
        {
            return moved;
        }

        foreach (var (name, derived) in was.Derived ?? [])
        {
            var named = new StoredPlace(name, $"the derived classes of {now.Confirmed.Class}", now.Confirmed);
            var flaw = now.Derived?.GetValueOrDefault(name) is { } kept ? FindInNamed(name, derived, kept)
                : named.IsRemoved ? null
                : named.DescribeLoss("Keep that name in [JsonDerivedType].");
            if (flaw is not null)
            {
                return flaw;
            }
        }

        return null;

        // The class is still there, and its earlier name now belongs to another one.
        string? FindInNamed(string name, TypeShape derived, TypeShape kept) =>
            derived.Name != kept.Name && now.Derived!.Values.Any(one => one.Name == derived.Name)
                ? place.DescribeRetype($"has stored {derived.Name} as {name}, which now means {kept.Name}")
                : Find(derived, kept, place);
    }
}
