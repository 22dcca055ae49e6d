using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Administration.Status;

/// <summary>Writes the answer to <c>GET /v1/operations</c>: the operations for clients, including removed ones.</summary>
public static class OperationsJson
{
    /// <summary>Describes them. Clients of release 1.3.0 number their keys only if the answer allows it.</summary>
    public static byte[] Describe(Plan plan) => StatusJson.Write(
        new OperationsAnswer(plan.Name, plan.Version, NumberedKeys: true, [.. plan.Operations.Select(Describe)]));

    private static OperationAnswer Describe(OperationPlan operation) => new(
        operation.Name,
        operation.Service,
        operation.NeedsService ? true : null,
        operation.Summary,
        operation.Access == OperationAccess.Read ? "read" : "update",
        operation is { RemovedReason: null, ChangesNothing: true },
        operation.Steps is [var only] && ChangesIfNo(only.Operation) ? true : null,
        operation.Consistency == Consistency.Atomic ? "atomic" : "independent",
        operation.RemovedReason,
        [.. operation.Parameters.Select(Describe)],
        [.. operation.Fields.Select(static (field, index) => Describe(index == 0 ? field with { Name = OutcomeJson.ResultName } : field))],
        [.. operation.Refusals.Select(static refusal => new DeclaredRefusal(refusal.Code, refusal.Summary))],
        [.. operation.Steps.Select(Describe)]);

    private static bool ChangesIfNo(OperationDefinition operation) =>
        operation.Fields is [{ Type.Carrier: ValueKind.Bool } or { IsNullable: true }, ..]
        && operation.HasChanged(Outcome.Done(
            [.. operation.Fields.Select(static field => field.Type.Carrier == ValueKind.Bool ? Value.Of(false) : Value.Null)]));

    private static DeclaredStep Describe(StepPlan step) => new(
        step.Id, step.Service, step.Operation.OfferedName, step.When is not null, [.. step.Router.Groups.Select(static id => id.Name)]);

    private static Declaration Describe(ParameterDefinition parameter) => Declare(parameter.Name, parameter.Type, parameter.Summary) with
    {
        Optional = parameter.IsOptional,
        NullDiffers = ArgumentBinder.TellsNullFromMissing(parameter) ? true : null,
        Minimum = parameter.Minimum,
        Maximum = parameter.Maximum,
        BytesMin = parameter.BytesMin,
        BytesMax = parameter.BytesMax,
        ItemsMax = parameter.ItemsMax,
        Schema = parameter.Schema,
    };

    private static Declaration Describe(FieldDefinition field) =>
        Declare(field.Name, field.Type, field.Summary) with { Nullable = field.IsNullable, Schema = field.Schema };

    private static DeclaredType Describe(ValueType type) => new(
        type.Name, type.Element is null ? null : Describe(type.Element), type.Fields.Count == 0 ? null : [.. type.Fields.Select(Describe)]);

    private static Declaration Declare(string name, ValueType type, string summary)
    {
        var (kind, element, fields) = Describe(type);
        return new Declaration(name, kind, element, fields, summary);
    }
}
