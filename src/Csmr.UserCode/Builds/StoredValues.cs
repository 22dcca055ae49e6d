using System.Reflection;
using System.Text.Json;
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
            return Walk(state, earlier?.State, _now.State);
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

    private static string? FindInitial(MemberShape was, MemberShape now, TypeShape owner) =>
        InitialValues.FindChange(was, now, owner.Confirmed.Class) is { } change ? $"It lacks {change}. {InitialValues.Advice}" : null;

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
        return isKnown ? Walk(value, was!.Type, parameter.Type) : Renames.Find(value, parameter.Declared!, next.Exact.Types);

        bool IsUnchanged(TypeShape one, TypeShape other) =>
            new TypeChanges(StoredForm.State).Compare(one, other, new StoredPlace(parameter.Name, "", _now.State.Confirmed)) is null;
    }

    private string? Walk(JsonElement value, TypeShape? wasDeclared, TypeShape nowDeclared)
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
            return First(items.Select(item => Walk(item, was.Item, now.Item!)));
        }

        if (value.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        return was.Mark is not null && value.TryGetProperty(was.Mark, out var name)
            && was.Derived?.GetValueOrDefault($"{name}") is { } derived && now.Derived?.GetValueOrDefault($"{name}") is { } kept
                ? WalkMembers(value, derived, kept, static _ => false)
                : WalkMembers(value, was, now, static _ => false);
    }

    private string? WalkMembers(JsonElement stored, TypeShape was, TypeShape now, Func<string, bool> isSkipped) =>
        First(now.Members.Where(member => !isSkipped(member.Name)).Select(member =>
            (was.Find(member.Name), stored.TryGetProperty(member.Name, out var value)) switch
            {
                ({ } known, true) => member.Converter is null ? Walk(value, known.Type, member.Type) : null,
                ({ } known, false) => FindInitial(known, member, now),
                (null, true) => FindInLeftover(value, member, now),
                _ => null,
            }));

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
}
