using System.Security.Cryptography;
using System.Text;
using Csmr.Composition.Methods;
using Csmr.Machines;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Messages;

namespace Csmr.UserCode.Operations;

/// <summary>A method over several entities, with its operation for callers and the step that runs it.</summary>
internal sealed class OperationMethod
{
    public OperationMethod(OperationCode code, EntityMethod call, XmlComments comments)
    {
        Code = code;
        Call = call;
        Keys = [.. KeyParameter.List(call.Method)];
        var home = OperationRules.FindHome(call.Method, Keys)!;
        KeyParameter[] ordered = [home, .. Keys.Where(key => key != home)];
        KeyAtPosition = [.. ordered.SelectMany(key => Enumerable.Repeat(key, GetCountMax(key)))];
        EntityArgument[] entities = [.. ordered.SelectMany(key => Enumerable.Range(0, GetCountMax(key)).Select(key.ToArgument))];
        var own = code.Check.From(call.Method.Name).FindAll(static facts => !EntityType.IsEntity(facts.Method.DeclaringType!));
        Definition = new MethodDefinition(DefineOffered(comments), DefineRun(entities), entities, MessageSites.ListReceivers(own));
    }

    public OperationCode Code { get; }

    /// <summary>The method with its other parameters and its result.</summary>
    public EntityMethod Call { get; }

    public KeyParameter[] Keys { get; }

    /// <summary>The parameter of each of <see cref="MethodDefinition.Entities"/>.</summary>
    public KeyParameter[] KeyAtPosition { get; }

    public MethodDefinition Definition { get; }

    /// <summary>Its name for people.</summary>
    public string Title => $"{Call.Method.DeclaringType!.Name}.{Call.Method.Name}";

    private IEnumerable<ParameterDefinition> Values => Call.Definition.Parameters.Skip(1);

    /// <summary>Lists without a limit of their own share the positions that are left.</summary>
    private int GetCountMax(KeyParameter key) =>
        key.CountMax ?? (EntitySteps.CountMax - Keys.Sum(static one => one.CountMax ?? 0)) / Keys.Count(static one => one.CountMax is null);

    private OperationDefinition DefineOffered(XmlComments comments)
    {
        var names = Array.ConvertAll(Call.Method.GetParameters(), EntityParameter.GetName);
        var keys = Keys.Where(static key => key.FixedKey is null)
            .Select(key => key.Define(comments, GetCountMax(key), key == KeyAtPosition[0]));
        return Call.Definition with
        {
            Parameters = [.. keys.Concat(Values).OrderBy(parameter => (parameter.IsOptional, Array.IndexOf(names, parameter.Name)))],
        };
    }

    private OperationDefinition DefineRun(EntityArgument[] entities)
    {
        // States travel by position. With this hash in the name, a build that has other positions does not know the operation (G5).
        var arguments = entities.Select(static one => $"{one.Machine} {one.Service} {one.Parameter}");
        var layout = SHA256.HashData(Encoding.UTF8.GetBytes($"{Call.IsRead} {string.Join(',', arguments)}"));
        var others = Enumerable.Range(1, entities.Length - 1).ToArray();
        var owner = OperationClasses.GetName(Call.Method.DeclaringType!);
        var run = Call.Definition with
        {
            Name = $"{owner}--{Call.Definition.Name}--{Convert.ToHexStringLower(layout, 0, 4)}",
            Title = Title,
            IsInternal = true,
            Level = Replay.JoinsEntities,
            PassesStates = true,
            ChangesNothingIf = static _ => false,
            Parameters = [EntitySteps.Key, .. Values, .. others.Select(EntitySteps.DefineState)],
            Fields = [Call.Definition.Fields[0], .. others.Select(EntitySteps.DefinePassed)],
            KeyParameters = [EntitySteps.Key.Name],
        };
        return run with { Signature = NamedCalls.MakeSignature(run, Call.Method.ReturnType != typeof(void)) };
    }
}
