using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Messages;
using Csmr.UserCode.Migrations;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Builds;

/// <summary>
/// G7: compares all that two builds of an entity store: states, later calls, messages, jobs, and what workflows have of it. It does not know
/// what waits now, so a change counts until an attribute confirms it. <see cref="Renames"/> has the names of states.
/// </summary>
internal sealed class BuildComparison(EntityType earlier, EntityType next)
{
    private string Class => next.Class.Name;

    /// <summary>Returns the first misfit; null if there is none.</summary>
    public BuildMisfit? Find(bool isCalledByWorkflows)
    {
        var own = ListCode(earlier).SelectMany(static facts => facts.Messages);
        var received = ListCodeOfAssembly(earlier).SelectMany(static facts => facts.Messages)
            .Where(message => message.Receiver == earlier.Code.Written);
        if (First(received.Distinct().Select(FindInMessage)) is { } ofSenders)
        {
            return new BuildMisfit(ofSenders, IsOfOtherGroups: true);
        }

        var flaw = FindInState() ?? ComputedCode.FindChange(earlier, next) ?? First(own.Distinct().Select(FindInMessage))
            ?? First(ListCalledLater().Select(FindInLaterCall)) ?? FindInPayloads()
            ?? (isCalledByWorkflows ? First(earlier.Offered.Select(FindInOperation)) : null);
        return flaw is null ? null : new BuildMisfit(flaw);
    }

    private static string? First(IEnumerable<string?> flaws) => flaws.FirstOrDefault(static flaw => flaw is not null);

    private static IEnumerable<MethodFacts> ListCode(EntityType entity) =>
        entity.Code.Check.Reached.Concat(entity.Code.Operations.SelectMany(static code => code.Check.Reached));

    // A class that cannot be read has never run.
    private static IEnumerable<MethodFacts> ListCodeOfAssembly(EntityType entity)
    {
        var assembly = entity.Code.Written.Assembly;
        return MachineAssemblies.ListEntities(assembly).Concat(OperationClasses.List(assembly)).SelectMany(Read);

        static List<MethodFacts> Read(Type type)
        {
            try
            {
                return EntityType.IsEntity(type)
                    ? MachineAssemblies.ReadEntity(type).Code.Check.Reached
                    : OperationClasses.Read(type).Check.Reached;
            }
            catch (MachineCatalogException)
            {
                return [];
            }
        }
    }

    private static bool IsRequired(ParameterInfo parameter) =>
        !parameter.HasDefaultValue && new NullabilityInfoContext().Create(parameter).WriteState != NullabilityState.Nullable;

    private static string? FindLostMethod(string name, string owner, Type confirming) =>
        new StoredPlace(name, owner, confirming) is { IsRemoved: false } lost
        ? lost.DescribeLoss($"For a rename, give the method its old name: [StoredName(\"{name}\")].")
        : null;

    private static string? FindInDeclaration(ParameterInfo was, ParameterInfo now, StoredPlace place)
    {
        var change = Declarations.FindMovedItem(was, now)
            ?? Declarations.FindNewRule(was.GetCustomAttributes<ValidationAttribute>(), now.GetCustomAttributes<ValidationAttribute>());
        return change is null ? null : place.DescribeRetype(change);
    }

    /// <summary>
    /// A method may also wait if its name reaches <c>CallLater</c> in a variable, or if it is private and no code calls it any more.
    /// </summary>
    private IEnumerable<EntityMethod> ListCalledLater()
    {
        var operands = ListCode(earlier).SelectMany(static facts => Instructions.Read(facts.Method)).Select(static one => one.Operand)
            .ToList();
        var ofClass = TypeFields.ListMethods(earlier.Code.Written).SelectMany(Instructions.Read).Select(static one => one.Operand);
        var called = operands.Concat(ofClass).OfType<MethodBase>().Select(static method => method.Name).ToHashSet(StringComparer.Ordinal);
        var texts = operands.OfType<string>().ToHashSet(StringComparer.Ordinal);
        var hasLaterCalls = called.Contains(nameof(EntityContext.CallLater));
        var doubtful = EntityMethod.ListMethods(earlier.Code.Written)
            .Where(method => (hasLaterCalls && texts.Contains(method.Name)) || (method.IsPrivate && !called.Contains(method.Name)))
            .Select(method => earlier.FindMethod(method.Name, Levels.Newest));
        return earlier.CalledLater.Union(doubtful.OfType<EntityMethod>());
    }

    private TypeChanges CompareCalls(StoredForm form) =>
        new(earlier.Calls.Describe(typeof(int)).Options, next.Calls.Describe(typeof(int)).Options, form);

    private string? FindInState()
    {
        var before = earlier.Exact.Types.Of(earlier.Class).Json.Options;
        var taken = next.Migrations.After(earlier.Migrations.Last).SelectMany(static one => one.Parameters)
            .Where(static one => one.Member is not null).ToDictionary(static one => one.Member!, static one => one.Parameter);
        var changes = new TypeChanges(before, next.Exact.Types.Of(next.Class).Json.Options, StoredForm.State)
        {
            FindDeclaration = FindField,
            IsMigrated = (owner, name) => owner == earlier.Class && taken.ContainsKey(name),
        };
        return changes.Compare(earlier.Class, next.Class, new StoredPlace("state", Class, next.Class)) is { } change
            ? BuildMisfit.NameMigration(change)
            : First(taken.Select(one => FindInMigration(one.Key, one.Value, changes)));

        FieldInfo? FindField(JsonPropertyInfo member)
        {
            var owner = (member.Options == before ? earlier : next).Exact.Types.Of(member.DeclaringType);
            return Array.Find(owner.Members, one => one.Name == member.Name)?.Field;
        }
    }

    private string? FindInMigration(string member, ParameterInfo parameter, TypeChanges changes)
    {
        var title = $"the migration {Class}.{parameter.Member.Name}";
        if (Array.Find(earlier.Exact.Types.Of(earlier.Class).Members, one => one.Name == member) is not { } was)
        {
            // An older build may have left it. But if this build removes another member, that one was probably meant.
            var kept = next.Exact.Types.Of(next.Class).Members.Select(static one => one.Name)
                .Concat(next.Migrations.All.SelectMany(static one => one.Taken));
            var removed = earlier.Exact.Types.Of(earlier.Class).Members.Select(static one => one.Name).Except(kept).FirstOrDefault();
            var advice = removed is not null ? $"If you mean '{removed}', correct its name. If not, remove '{removed}' in a later build."
                : IsRequired(parameter) ? "Correct its name, or give it a default."
                : null;
            return advice is null ? null : $"'{member}' of {title} is no stored member of the earlier build. {advice}";
        }

        return was.HasConverter ? null : changes.Compare(was.Field.FieldType, parameter.ParameterType, new(member, title, next.Class));
    }

    private string? FindInLaterCall(EntityMethod was) => next.FindMethod(was.StoredName, Levels.Newest) is { } now
        ? FindInParameters(was.Method, now.Method)
        : FindLostMethod(was.StoredName, $"the later calls of {Class}", next.Class);

    private string? FindInMessage(SentMessage was)
    {
        if (FindReceiver(was.Receiver) is not { } receiver)
        {
            return null;
        }

        var name = EntityMethod.GetStoredName(was.Method);
        var methods = EntityMethod.ListMethods(receiver).Where(one => EntityMethod.GetStoredName(one) == name || one.Name == name);
        return methods.Select(one => ReceivingMethods.Find(receiver, one.Name, out _)).FirstOrDefault() is { } now
            ? FindInParameters(was.Method, now)
            : FindLostMethod(name, $"the methods of {receiver.Name} that get messages", receiver);
    }

    /// <summary>Finds an entity's class in the next build; null if that lacks its assembly, or the entity.</summary>
    private Type? FindReceiver(Type was) =>
        FindAssembly(was) is { } assembly
            ? MachineAssemblies.ListEntities(assembly).FirstOrDefault(one => EntityType.GetName(one) == EntityType.GetName(was))
            : null;

    private Assembly? FindAssembly(Type was)
    {
        var own = next.Code.Written.Assembly;
        if (was.Assembly == earlier.Code.Written.Assembly)
        {
            return own;
        }

        var reference = Array.Find(own.GetReferencedAssemblies(), name => name.Name == was.Assembly.GetName().Name);
        return reference is null ? null : AssemblyLoadContext.GetLoadContext(own)!.LoadFromAssemblyName(reference);
    }

    private string? FindInParameters(MethodInfo was, MethodInfo now)
    {
        var owner = now.ReflectedType!;
        var title = $"{owner.Name}.{now.Name}";
        var changes = CompareCalls(StoredForm.Argument);
        var gained = EntityMethod.ListParameters(now).ToDictionary(EntityParameter.GetName);
        foreach (var parameter in EntityMethod.ListParameters(was))
        {
            var place = new StoredPlace(EntityParameter.GetName(parameter), title, owner) { ConfirmedBefore = was.ReflectedType };
            var flaw = !gained.Remove(place.Name, out var kept) ? FindLostParameter(place)
                : IsRequired(kept) && !IsRequired(parameter) ? place.DescribeRetype("is not optional any more")
                : FindInDeclaration(parameter, kept, place) ?? changes.Compare(parameter.ParameterType, kept.ParameterType, place);
            if (flaw is not null)
            {
                return flaw;
            }
        }

        return gained.Where(one => IsRequired(one.Value) && !new StoredPlace(one.Key, title, owner).IsRetyped)
            .Select(one => $"'{one.Key}' is new in {title}, and waiting calls lack it. Give it a default.").FirstOrDefault();

        static string? FindLostParameter(StoredPlace place) =>
            place.IsRemoved ? null : place.DescribeLoss($"For a rename, give the parameter its old name: [StoredName(\"{place.Name}\")].");
    }

    private string? FindInPayloads()
    {
        var before = SentPayload.List(ListCode(earlier));
        var after = SentPayload.List(ListCodeOfAssembly(next).Concat(ListCode(next)));
        var changes = CompareCalls(StoredForm.Payload);
        return First(before.Select(was =>
        {
            var place = new StoredPlace(was.Name ?? ValueLoss.Name(was.Type), $"the {was.Kind} of {Class}", next.Class);
            var named = after.FindAll(now => now.Kind == was.Kind && now.Name == was.Name);
            var isRenamed = named.Count == 0 && was.Name is not null && !place.IsRemoved
                && after.Exists(now => now.Kind == was.Kind && !before.Exists(one => one.Kind == now.Kind && one.Name == now.Name));
            return isRenamed ? place.DescribeLoss("For a rename, keep the old name.") : FindInPayload(was, named, before, place, changes);
        }));
    }

    // If the next build does not send it any more, a worker may still read the waiting ones with that class.
    private string? FindInPayload(SentPayload was, List<SentPayload> named, List<SentPayload> before, StoredPlace place, TypeChanges changes)
    {
        var gained = named.FindAll(
            now => named.Count == 1 || !before.Exists(one => one.Name == now.Name && one.TypeName == now.TypeName));
        var successor = named.Find(now => now.TypeName == was.TypeName)
            ?? (was.Name is not null && gained is [var only] ? only : null)
            ?? (was.IsAnonymous ? gained.Where(now => CountShared(now) > 0).MaxBy(CountShared) : null);
        var type = successor?.Type ?? (was.IsAnonymous ? null : FindAssembly(was.Type)?.GetType(was.Type.FullName ?? was.Type.Name));
        if (Declarations.FindMovedItem(was.Declaration, successor?.Declaration) is { } moved && place.DescribeRetype(moved) is { } flaw)
        {
            return flaw;
        }

        // The JSON of a derived class has the name that its base class gives it.
        var naming = ValueFormat.FindNamingBase(was.Type);
        return type is null ? null
            : changes.Compare(was.Type, type, place)
                ?? (naming == was.Type ? null : changes.Compare(naming, ValueFormat.FindNamingBase(type), place));

        int CountShared(SentPayload now) => now.IsAnonymous ? now.TypeName.Split(',').Intersect(was.TypeName.Split(',')).Count() : 0;
    }

    // A running workflow replays its history, with the names of the operations and their results. A call that waits has its arguments.
    private string? FindInOperation(EntityMethod was)
    {
        if (next.Offered.FirstOrDefault(one => IsSame(one, was)) is not { } now)
        {
            return FindLostMethod(was.StoredName, $"the operations of {Class} that workflows call", next.Class);
        }

        var place = new StoredPlace(
            was.StoredName, $"the results that workflows have of {Class}", next.Class) { ConfirmedBefore = earlier.Class };
        return FindInResult(was.Method, now.Method, place) ?? FindInParameters(was.Method, now.Method);

        static bool IsSame(EntityMethod one, EntityMethod other) =>
            one.Definition.Name == other.Definition.Name && GetOwner(one) == GetOwner(other);

        static string? GetOwner(EntityMethod method) =>
            method.Method.IsStatic ? OperationClasses.GetName(method.Method.DeclaringType!) : null;
    }

    private string? FindInResult(MethodInfo was, MethodInfo now, StoredPlace place)
    {
        if (now.ReturnType == typeof(void))
        {
            return null;
        }

        var change = was.ReturnType == typeof(void)
            ? "had no result"
            : Declarations.FindMovedItem(was.ReturnParameter, now.ReturnParameter);
        return change is null
            ? CompareCalls(StoredForm.Payload).Compare(was.ReturnType, now.ReturnType, place)
            : place.DescribeRetype(change);
    }
}
