using System.Reflection;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.States;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Messages;
using Csmr.UserCode.Migrations;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Shapes;

/// <summary>Makes the <see cref="ClassDescription"/> of a loaded entity, and the shapes of other parts of its build.</summary>
internal sealed class ClassDescriber(EntityType entity)
{
    private readonly ShapeMaker _states = ShapeMaker.OfState(entity);

    public ShapeMaker Calls { get; } = ShapeMaker.OfCalls(entity);

    private IEnumerable<MethodFacts> Code =>
        entity.Code.Check.Reached.Concat(entity.Code.Operations.SelectMany(static code => code.Check.Reached));

    public ClassDescription Describe() => new()
    {
        Module = entity.Code.Written.Module.ModuleVersionId,
        State = _states.Of(entity.Class),
        Migrations = Array.ConvertAll(entity.Migrations.All, Describe),
        Confirmed = [.. _states.Made.SelectMany(static type => type.Confirmed.List()).Distinct().Order(StringComparer.Ordinal)],
        Computed = ComputedCode.Hash(entity),
        LaterCalls = [.. ListCalledLater().Select(one => Describe(one.Method))],
        Sent = Describe(Code.SelectMany(static facts => facts.Messages)),
        Received = Describe(
            ListCodeOfAssembly().SelectMany(static facts => facts.Messages).Where(one => one.Receiver == entity.Code.Written)),
        Operations = [.. entity.Offered.Select(DescribeOperation)],
        Payloads = [.. SentPayload.List(Code).Select(Describe)],
    };

    /// <summary>Lists what all classes of its assembly send. Another class may have taken a job over.</summary>
    public List<PayloadShape> ListAllPayloads() => SentPayload.List(ListCodeOfAssembly().Concat(Code)).ConvertAll(Describe);

    public MethodShape Describe(MethodInfo method, string? address = null, string? assembly = null, MemberShape? result = null) => new()
    {
        StoredName = EntityMethod.GetStoredName(method),
        Name = method.Name,
        Class = Confirmations.Of(method.ReflectedType!),
        Address = address,
        Assembly = assembly,
        Parameters = [.. EntityMethod.ListParameters(method).Select(one => Calls.Of(one, EntityParameter.GetName(one)))],
        Result = result,
    };

    private MigrationShape Describe(MigrationMethod migration) => new()
    {
        Number = migration.Number,
        Method = migration.Method.Name,
        Changed = Array.Find(entity.MigrationUses, one => one.Migration.Number == migration.Number)!.ListChanged(),
        Taken = [.. migration.Parameters.Where(static one => one.Member is not null).Select(one => _states.Of(one.Parameter, one.Member!))],
    };

    private MethodShape[] Describe(IEnumerable<SentMessage> messages) =>
        [.. messages.Distinct().Select(one => Describe(one.Method, EntityType.GetName(one.Receiver), NameAssembly(one.Receiver)))];

    private MethodShape DescribeOperation(EntityMethod operation)
    {
        var method = operation.Method;
        var owner = method.IsStatic ? $"{OperationClasses.GetName(method.DeclaringType!)}." : "";
        var result = method.ReturnType == typeof(void)
            ? null
            : new MemberShape { Type = Calls.Of(method.ReturnType), Items = ShapeMaker.ListItems(method.ReturnParameter) };
        return Describe(method, $"{owner}{operation.Definition.Name}", result: result);
    }

    private PayloadShape Describe(SentPayload payload) => new()
    {
        Kind = payload.Kind,
        Name = payload.Name,
        TypeName = payload.TypeName,
        Signature = payload.IsAnonymous
            ? $"{payload.TypeName} {string.Join(',', payload.Type.GenericTypeArguments.AsEnumerable())}"
            : $"{payload.Type}",
        FullName = payload.IsAnonymous ? null : payload.Type.FullName ?? payload.Type.Name,
        Assembly = NameAssembly(payload.Type),
        Type = Calls.Of(payload.Type),
        NamingBase = ValueFormat.FindNamingBase(payload.Type) is var naming && naming != payload.Type ? Calls.Of(naming) : null,
        Items = ShapeMaker.ListItems(payload.Declaration),
    };

    private string? NameAssembly(Type type) => type.Assembly == entity.Code.Written.Assembly ? null : type.Assembly.GetName().Name;

    // A class that cannot be read has never run.
    private IEnumerable<MethodFacts> ListCodeOfAssembly()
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

    /// <summary>
    /// A method may also wait if its name reaches <c>CallLater</c> in a variable, or if it is private and no code calls it any more.
    /// </summary>
    private IEnumerable<EntityMethod> ListCalledLater()
    {
        var operands = Code.SelectMany(static facts => Instructions.Read(facts.Method)).Select(static one => one.Operand).ToList();
        var ofClass = TypeFields.ListMethods(entity.Code.Written).SelectMany(Instructions.Read).Select(static one => one.Operand);
        var called = operands.Concat(ofClass).OfType<MethodBase>().Select(static method => method.Name).ToHashSet(StringComparer.Ordinal);
        var texts = operands.OfType<string>().ToHashSet(StringComparer.Ordinal);
        var hasLaterCalls = called.Contains(nameof(EntityContext.CallLater));
        var doubtful = EntityMethod.ListMethods(entity.Code.Written)
            .Where(method => (hasLaterCalls && texts.Contains(method.Name)) || (method.IsPrivate && !called.Contains(method.Name)))
            .Select(method => entity.FindMethod(method.Name, Levels.Newest));
        return entity.CalledLater.Union(doubtful.OfType<EntityMethod>());
    }
}
