using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Machines;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Messages;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Builds;

/// <summary>
/// G7: compares all that two builds of an entity store: states, later calls, messages, jobs, and what workflows have of it. It does not
/// know what waits now, so a change counts until an attribute confirms it. <see cref="StoredValues"/> judges the stored states.
/// </summary>
internal sealed class BuildComparison
{
    private readonly ClassDescription _earlier;
    private readonly EntityType _next;
    private readonly ClassDescriber _shapes;
    private readonly MigrationShape[] _newMigrations;
    private readonly TypeChanges _states;

    public BuildComparison(ClassDescription earlier, EntityType next)
    {
        _earlier = earlier;
        _next = next;
        _shapes = new ClassDescriber(next);
        _newMigrations = Array.FindAll(next.Description.Migrations, one => one.Number > earlier.LastMigration);
        _states = new TypeChanges(StoredForm.State)
        {
            IsMigrated = (owner, name) =>
                owner == earlier.State && _newMigrations.SelectMany(static one => one.Taken).Any(one => one.Name == name),
        };
    }

    /// <summary>After <see cref="Find"/>: whether a state has a new member, another initial value, or other numbers in an enum.</summary>
    public bool HasDoubts => _states.HasNewMember || _states.HasOtherNumbers || OtherInitial is not null;

    /// <inheritdoc cref="TypeChanges.OtherInitial"/>
    public string? OtherInitial => _states.OtherInitial;

    private string Class => _next.Class.Name;

    private Confirmations Confirmed => _next.Description.State.Confirmed;

    /// <summary>Returns the first misfit; null if there is none.</summary>
    public BuildMisfit? Find(bool isCalledByWorkflows)
    {
        if (First(_earlier.Received.Select(FindInMessage)) is { } ofSenders)
        {
            return new BuildMisfit(ofSenders, IsOfOtherGroups: true);
        }

        var flaw = _next.FindLostMigration([_earlier.LastMigration]) ?? FindEmptied() ?? FindInState()
            ?? First(_earlier.Sent.Select(FindInMessage)) ?? First(_earlier.LaterCalls.Select(FindInLaterCall)) ?? FindInPayloads()
            ?? (isCalledByWorkflows ? First(_earlier.Operations.Select(FindInOperation)) : null);
        return flaw is null ? null : new BuildMisfit(flaw);
    }

    private static string? First(IEnumerable<string?> flaws) => flaws.FirstOrDefault(static flaw => flaw is not null);

    private static string? FindLostMethod(string name, string owner, Confirmations confirming) =>
        new StoredPlace(name, owner, confirming) is { IsRemoved: false } lost
        ? lost.DescribeLoss($"For a rename, give the method its old name: [StoredName(\"{name}\")].")
        : null;

    private static string? FindInParameters(MethodShape was, MethodShape now)
    {
        var title = $"{now.Class.Class}.{now.Name}";
        var changes = new TypeChanges(StoredForm.Argument);
        var gained = now.Parameters.ToDictionary(static one => one.Name);
        foreach (var parameter in was.Parameters)
        {
            var place = new StoredPlace(parameter.Name, title, now.Class) { ConfirmedBefore = was.Class };
            var flaw = !gained.Remove(place.Name, out var kept) ? FindLostParameter(place)
                : kept.IsRequired && !parameter.IsRequired ? place.DescribeRetype("is not optional any more")
                : place.DescribeRetype(TypeChanges.FindInDeclaration(parameter, kept)) ?? changes.Compare(parameter.Type, kept.Type, place);
            if (flaw is not null)
            {
                return flaw;
            }
        }

        return gained.Values.Where(one => one.IsRequired && !new StoredPlace(one.Name, title, now.Class).IsRetyped)
            .Select(one => $"'{one.Name}' is new in {title}, and waiting calls lack it. Give it a default.").FirstOrDefault();

        static string? FindLostParameter(StoredPlace place) =>
            place.IsRemoved ? null : place.DescribeLoss($"For a rename, give the parameter its old name: [StoredName(\"{place.Name}\")].");
    }

    // A call that is older than a parameter gets its default.
    private static string? FindInWaiting(MethodShape was, MethodShape now) => FindInParameters(was, now) ?? First(
        from known in was.Parameters
        join kept in now.Parameters on known.Name equals kept.Name
        let place = new StoredPlace(known.Name, $"{now.Class.Class}.{now.Name}", now.Class) { ConfirmedBefore = was.Class }
        where !known.IsRequired && known.Initial is not null && !InitialValues.Agree(known, kept) && !place.IsRetyped
        select $"The default of '{known.Name}' of {place.Owner} was {InitialValues.Show(known)}, and waiting calls may rely on it. Keep "
            + $"it, and let new calls give the value. If none relies on it, put [RetypedMembers(\"{known.Name}\")] at {now.Class.Class}.");

    // An empty migration would mark the entities of an old checkpoint as migrated. Builds for 1.3.0 have no way to say what they mean.
    private string? FindEmptied() => (
        from was in _earlier.Migrations
        join now in _next.Description.Migrations on was.Number equals now.Number
        where StoredValues.IsEmptied(was, now, _next.Description) && CodeRules.GetLevel(_next.Class) >= Levels.DescribesClasses
        where !Array.Exists(_next.Migrations.All, one => one.Number == now.Number && one.IsRetired)
        select $"{Class}.{now.Method} is empty, so an older entity would count as migrated and stay as it is. Keep its code, or write "
            + $"[Migration({now.Number}, IsRetired = true)].").FirstOrDefault();

    private string? FindInState() =>
        _states.Compare(_earlier.State, _next.Description.State, new StoredPlace("state", Class, Confirmed)) is { } change
            ? BuildMisfit.NameMigration(change)
            : First(_newMigrations.SelectMany(migration => migration.Taken.Select(parameter => FindInMigration(migration, parameter))));

    private string? FindInMigration(MigrationShape migration, MemberShape parameter)
    {
        var title = $"the migration {Class}.{migration.Method}";
        if (_earlier.State.Find(parameter.Name) is not { } was)
        {
            // An older build may have left it. But if this build removes another member, that one was probably meant.
            var kept = _next.Description.State.Members.Concat(_next.Description.Migrations.SelectMany(static one => one.Taken));
            var removed = _earlier.State.Members.Select(static one => one.Name).Except(kept.Select(static one => one.Name))
                .FirstOrDefault(name => !Confirmed.IsRemoved(name));
            var advice = removed is not null ? $"If you mean '{removed}', correct its name. If not, remove '{removed}' in a later build."
                : parameter.IsRequired ? "Correct its name, or give it a default."
                : null;
            return advice is null ? null : $"'{parameter.Name}' of {title} is no stored member of the earlier build. {advice}";
        }

        var place = new StoredPlace(parameter.Name, title, Confirmed);
        if (was.Converter is not null)
        {
            var isRaw = parameter.Type.Plain is { Choices: null, Kind: JsonTypeInfoKind.None } plain && plain.Is(TypeTraits.OfDotNet);
            return isRaw || place.IsRetyped ? null : $"'{parameter.Name}' was written by the converter {was.Converter}, which {title} "
                + $"does not use. Let it take a JsonElement, a text or a number. If it reads the values right, put "
                + $"[RetypedMembers(\"{parameter.Name}\")] at {Class}.";
        }

        return place.DescribeRetype(TypeChanges.FindMovedItem(was.Items, parameter.Items))
            ?? _states.Compare(was.Type, parameter.Type, place);
    }

    private string? FindInLaterCall(MethodShape was) => _next.FindMethod(was.StoredName, Levels.Newest) is { } now
        ? FindInWaiting(was, _shapes.Describe(now.Method))
        : FindLostMethod(was.StoredName, $"the later calls of {Class}", Confirmed);

    // The next build may lack the receiver, or its whole assembly.
    private string? FindInMessage(MethodShape was)
    {
        var entities = FindAssembly(was.Assembly) is { } assembly ? MachineAssemblies.ListEntities(assembly) : [];
        if (entities.FirstOrDefault(one => EntityType.GetName(one) == was.Address) is not { } receiver)
        {
            return null;
        }

        var name = was.StoredName;
        var methods = EntityMethod.ListMethods(receiver).Where(one => EntityMethod.GetStoredName(one) == name || one.Name == name);
        return methods.Select(one => ReceivingMethods.Find(receiver, one.Name, out _)).FirstOrDefault() is { } now
            ? FindInWaiting(was, _shapes.Describe(now))
            : FindLostMethod(name, $"the methods of {receiver.Name} that get messages", Confirmations.Of(receiver));
    }

    private Assembly? FindAssembly(string? name)
    {
        var own = _next.Code.Written.Assembly;
        return name is null ? own
            : Array.Find(own.GetReferencedAssemblies(), one => one.Name == name) is { } reference
                ? AssemblyLoadContext.GetLoadContext(own)!.LoadFromAssemblyName(reference)
                : null;
    }

    private string? FindInPayloads()
    {
        var before = _earlier.Payloads;
        var after = before is [] ? [] : _shapes.ListAllPayloads();
        return First(before.Select(was =>
        {
            var place = new StoredPlace(was.Name ?? was.Type.Plain.Confirmed.Class, $"the {was.Kind} of {Class}", Confirmed);
            var named = after.FindAll(now => now.Kind == was.Kind && now.Name == was.Name);
            var isRenamed = named.Count == 0 && was.Name is not null && !place.IsRemoved
                && after.Exists(now => now.Kind == was.Kind && !Array.Exists(before, one => one.Kind == now.Kind && one.Name == now.Name));
            return isRenamed ? place.DescribeLoss("For a rename, keep the old name.") : FindInPayload(was, named, place);
        }));
    }

    // If the next build does not send it any more, a worker may still read the waiting ones with that class.
    private string? FindInPayload(PayloadShape was, List<PayloadShape> named, StoredPlace place)
    {
        var gained = named.FindAll(
            now => named.Count == 1 || !Array.Exists(_earlier.Payloads, one => one.Name == now.Name && one.Signature == now.Signature));
        var successor = named.Find(now => now.Signature == was.Signature) ?? gained.Find(now => now.TypeName == was.TypeName)
            ?? (was.Name is not null && gained is [var only] ? only : null)
            ?? (was.FullName is null ? gained.Where(now => CountShared(now) > 0).MaxBy(CountShared) : null);
        var unsent = successor is null && was.FullName is not null ? FindAssembly(was.Assembly)?.GetType(was.FullName) : null;
        if ((successor?.Type ?? (unsent is null ? null : _shapes.Calls.Of(unsent))) is not { } type)
        {
            return null;
        }

        // The JSON of a derived class has the name that its base class gives it.
        var naming = unsent is null ? successor!.NamingBase ?? type : _shapes.Calls.Of(ValueFormat.FindNamingBase(unsent));
        var changes = new TypeChanges(StoredForm.Payload);
        return place.DescribeRetype(TypeChanges.FindMovedItem(was.Items, successor?.Items)) ?? changes.Compare(was.Type, type, place)
            ?? (was.NamingBase is null ? null : changes.Compare(was.NamingBase, naming, place));

        int CountShared(PayloadShape now) => now.FullName is null ? now.TypeName.Split(',').Intersect(was.TypeName.Split(',')).Count() : 0;
    }

    // A running workflow replays its history, with the names of the operations and their results. A call that waits has its arguments.
    private string? FindInOperation(MethodShape was)
    {
        if (Array.Find(_next.Description.Operations, one => one.Address == was.Address) is not { } now)
        {
            return FindLostMethod(was.StoredName, $"the operations of {Class} that workflows call", Confirmed);
        }

        var owner = $"the results that workflows have of {Class}";
        var place = new StoredPlace(was.StoredName, owner, Confirmed) { ConfirmedBefore = _earlier.State.Confirmed };
        var flaw = now.Result is null ? null
            : was.Result is null ? place.DescribeRetype("had no result")
            : place.DescribeRetype(TypeChanges.FindMovedItem(was.Result.Items, now.Result.Items))
                ?? new TypeChanges(StoredForm.Payload).Compare(was.Result.Type, now.Result.Type, place);
        return flaw ?? FindInParameters(was, now);
    }
}
