using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Composition.Findings;
using Csmr.Machines;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Migrations;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Builds;

/// <summary>G14: judges one stored state, for the changes that two descriptions leave open.</summary>
/// <remarks>
/// A state is rewritten only by an update. So it may be older than the earlier build: it may lack a member of that build, have one that is
/// long gone, or still need a migration of that build. If the earlier build is unknown, the stored members are all there is to compare.
/// </remarks>
/// <param name="earlier">Null if the data have no description.</param>
/// <param name="next">The class that gets the state.</param>
internal sealed class StoredValues(ClassDescription? earlier, EntityType next)
{
    private readonly ClassDescription _now = next.Description;
    private readonly ConcurrentDictionary<(TypeShape Was, TypeShape Now), Doubt[]> _doubts = [];

    /// <summary>Whether the migrations alone are a reason to look at each state.</summary>
    public bool DoubtsMigrations => _now.Migrations.Any(one => one.Number > earlier?.LastMigration && one.Taken is [_, ..])
        || (earlier is { LastMigration: > 0 } && !earlier.ForRows().Write().SequenceEqual(_now.ForRows().Write()));

    /// <summary>Returns sentences with the advice; null if each of its values means the same.</summary>
    /// <param name="state">The state, without marks.</param>
    /// <param name="passed">The last migration that it has passed.</param>
    public string? Find(JsonElement state, int passed)
    {
        if (state.ValueKind != JsonValueKind.Object)
        {
            return Walk(state, earlier?.State, _now.State, At("state", earlier?.State, _now.State));
        }

        var open = Array.FindAll(_now.Migrations, one => one.Number > passed);
        var taken = open.SelectMany(static one => one.Taken).Select(static one => one.Name).ToHashSet(StringComparer.Ordinal);
        var uses = Array.FindAll(next.MigrationUses, one => one.Migration.Number > passed);
        return First(open.Select(migration => FindInMigration(state, migration, taken)))
            ?? MigrationOrder.FindEarlyRead(uses, state)
            ?? (earlier is null
                ? Renames.Find(state, next.Class, next.Exact.Types, taken)
                : WalkMembers(state, earlier.State, _now.State, taken.Contains));
    }

    /// <summary>Whether a migration has lost all its code, and the class still needs that. A later one may take it over.</summary>
    public static bool IsEmptied(MigrationShape was, MigrationShape now, ClassDescription owner)
    {
        var later = Array.FindAll(owner.Migrations, one => one.Number > now.Number);
        var undone = was.Changed.Except(later.SelectMany(static one => one.Changed));
        return now.IsEmpty && (was.Taken is [_, ..] || undone.Intersect(owner.ListStoredNames()).Any());
    }

    private static string? First(IEnumerable<string?> flaws) => flaws.FirstOrDefault(static flaw => flaw is not null);

    private static StoredPlace At(string name, TypeShape? was, TypeShape now) =>
        new(name, now.Confirmed.Class, now.Confirmed) { ConfirmedBefore = was?.Confirmed };

    // A group may have millions of states, so all that the two builds decide alone is found once.
    private static Doubt[] ListDoubts((TypeShape Was, TypeShape Now) type) =>
    [
        .. from member in type.Now.Members
           let known = type.Was.Find(member.Name)
           let place = At(member.Name, type.Was, type.Now)
           let lacking = known is null ? null : FindInitial(known, member, place)
           where known is null || lacking is not null || IsWalked(member)
           select new Doubt(known, member, place, lacking),
    ];

    private static bool IsWalked(MemberShape member) => member.Type.Plain is var type
        && (type.Choices is not null || (member.Converter is null && (type.Kind != JsonTypeInfoKind.None || type.Id is not null)));

    // The converter of a member may write the same number for another member of an enum.
    private static string? FindInitial(MemberShape was, MemberShape now, StoredPlace place) =>
        InitialValues.FindChange(was, now, place.Owner) is { } change
            ? $"It lacks {change}. {InitialValues.Advice}"
            : EnumNumbers.FindChange(was.Initial ?? "", was.Type.Plain, now.Type.Plain, place);

    private static string? FindInValue(JsonElement value, TypeShape was, TypeShape now, StoredPlace place) =>
        value.ValueKind == JsonValueKind.Number && (was.Id ?? was) is { Numbers: not null } known
            ? EnumNumbers.FindChange(value.GetRawText(), known, now.Id ?? now, place)
            : null;

    private static string? FindInKeys(JsonElement value, TypeShape was, TypeShape now, StoredPlace place) =>
        value.ValueKind == JsonValueKind.Object && was.Key?.Numbers is not null
            ? First(value.EnumerateObject().Select(entry => EnumNumbers.FindChange(entry.Name, was.Key, now.Key!, place)))
            : null;

    private string? FindInMigration(JsonElement state, MigrationShape migration, HashSet<string> taken)
    {
        var title = $"{next.Class.Name}.{migration.Method}";
        var before = earlier?.Migrations.FirstOrDefault(one => one.Number == migration.Number);
        if (before is not null && IsEmptied(before, migration, _now))
        {
            return $"It needs the migration {title}, which is empty now. Put its code back.";
        }

        var dropped = before?.Taken.FirstOrDefault(one => !taken.Contains(one.Name) && state.TryGetProperty(one.Name, out _)
            && _now.State.Find(one.Name) is null && !_now.State.Confirmed.IsRemoved(one.Name));
        return dropped is not null
            ? $"It has '{dropped.Name}', which the migration {title} does not take any more. Keep that parameter."
            : First(migration.Taken.Select(FindInParameter));

        string? FindInParameter(MemberShape parameter)
        {
            if (state.TryGetProperty(parameter.Name, out var value))
            {
                return FindInTaken(value, parameter, before);
            }

            // A null for a member that has none tells the code that the entity lacks it.
            if (before is null && migration.Changed is [_, ..] && earlier?.State.Find(parameter.Name) is { } lacked
                && (parameter.IsRequired || !(InitialValues.Agree(lacked, parameter) || TellsLack(lacked, parameter))))
            {
                return $"It lacks '{parameter.Name}', whose initial value was {InitialValues.Show(lacked)}. The migration {title} would "
                    + "not get that. Give its parameter this default, or first store the value in each entity with an empty migration.";
            }

            var unknown = state.EnumerateObject().Select(static one => one.Name).Where(name => _now.State.Find(name) is null).Except(taken);
            return Suggestion.Nearest(parameter.Name, unknown) is { } meant
                ? $"It has '{meant}', but the migration {title} takes '{parameter.Name}'. Correct that name, or take both."
                : null;
        }
    }

    private static bool TellsLack(MemberShape member, MemberShape parameter) =>
        parameter.Initial == "null" && member.Nullability == NullabilityState.NotNull;

    // A mended migration may take another type, so only the names count there.
    private string? FindInTaken(JsonElement value, MemberShape parameter, MigrationShape? before)
    {
        var was = before is null ? earlier?.State.Find(parameter.Name) : Array.Find(before.Taken, one => one.Name == parameter.Name);
        var isKnown = was is { Converter: null } && (before is null || IsUnchanged(was.Type, parameter.Type));
        var place = At(parameter.Name, was: null, _now.State);
        return isKnown ? Walk(value, was!.Type, parameter.Type, place) : Renames.Find(value, parameter.Declared!, next.Exact.Types);

        bool IsUnchanged(TypeShape one, TypeShape other) =>
            new TypeChanges(StoredForm.State).Compare(one, other, new StoredPlace(parameter.Name, "", _now.State.Confirmed)) is null;
    }

    private string? Walk(JsonElement value, TypeShape? wasDeclared, TypeShape nowDeclared, StoredPlace place)
    {
        var now = nowDeclared.Plain;
        if (wasDeclared?.Plain is not { } was || was.Kind != now.Kind)
        {
            return null;
        }

        if (was.Item is not null)
        {
            var items = value.ValueKind switch
            {
                JsonValueKind.Array => value.EnumerateArray(),
                JsonValueKind.Object => value.EnumerateObject().Select(static entry => entry.Value),
                _ => [],
            };
            return FindInKeys(value, was, now, place) ?? First(items.Select(item => Walk(item, was.Item, now.Item!, place)));
        }

        if (value.ValueKind != JsonValueKind.Object)
        {
            return FindInValue(value, was, now, place);
        }

        return was.Mark is not null && value.TryGetProperty(was.Mark, out var name)
            && was.Derived?.GetValueOrDefault($"{name}") is { } derived && now.Derived?.GetValueOrDefault($"{name}") is { } kept
                ? WalkMembers(value, derived, kept, static _ => false)
                : WalkMembers(value, was, now, static _ => false);
    }

    private string? WalkMembers(JsonElement stored, TypeShape was, TypeShape now, Func<string, bool> isSkipped)
    {
        foreach (var (known, member, place, lacking) in _doubts.GetOrAdd((was, now), ListDoubts))
        {
            var flaw = (known, stored.TryGetProperty(member.Name, out var value)) switch
            {
                _ when isSkipped(member.Name) => null,
                (_, false) => lacking,
                (null, true) => FindInLeftover(value, member, now),
                _ => IsWalked(member) ? Walk(value, known.Type, member.Type, place) : null,
            };
            if (flaw is not null)
            {
                return flaw;
            }
        }

        return null;
    }

    /// <summary>A new member gets the value that a removed one of its name has left.</summary>
    private string? FindInLeftover(JsonElement value, MemberShape member, TypeShape owner)
    {
        if (member.Converter is not null || owner.Confirmed.CountRetypes(member.Name) > 0)
        {
            return null;
        }

        try
        {
            using var apart = Meter.BeginInitializer();
            JsonSerializer.Deserialize(value, next.Exact.Reading.GetTypeInfo(member.Declared!));
            return Renames.Find(value, member.Declared!, next.Exact.Types);
        }
        catch (Exception cause) when (!LocalFailures.IsOfProcess(cause))
        {
            return $"'{member.Name}' is new in {owner.Confirmed.Class}, but a removed member of that name has left the value "
                + $"{Suggestion.Shown(value.GetRawText())}, which is no {member.Type.Name}. Give the new member another name.";
        }
    }

    /// <summary>A member whose stored value, or its lack, may mean something else.</summary>
    /// <param name="Known">Null if it is new.</param>
    /// <param name="Member">The member in the next build.</param>
    /// <param name="Place">Its place, for messages.</param>
    /// <param name="Lacking">The flaw of an object that lacks it; null if there is none.</param>
    private sealed record Doubt(MemberShape? Known, MemberShape Member, StoredPlace Place, string? Lacking);
}
