using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>A value that a step passes to an operation, and the parameter that receives it.</summary>
/// <param name="Value">The value.</param>
/// <param name="Parameter">The parameter. For an item of a list or a member of an item, the list's definition of it.</param>
internal sealed record PassedValue(Expression Value, ParameterDefinition Parameter)
{
    /// <summary>Returns the single values that a step passes. If the manifest composes a list, these are its items and their members.</summary>
    /// <param name="value">The step's value.</param>
    /// <param name="parameter">The parameter that receives it.</param>
    /// <returns>The values.</returns>
    public static IEnumerable<PassedValue> Of(Expression value, ParameterDefinition parameter) => value switch
    {
        ListExpression list => parameter.Items.SelectMany(part => list.Items.SelectMany(item => Of(GetPart(item, part, parameter), part))),

        // An optional argument with a default. If the argument is given, it is passed unchanged.
        FirstExpression { Choices: [var given, ConstantExpression otherwise] } when IsFromClient(given) && ArgumentBounds.Find(parameter, otherwise.Constant) is null =>
            [new PassedValue(given, parameter)],
        _ => [new PassedValue(value, parameter)],
    };

    /// <summary>Whether the value is a client's argument, an item of one or a member of an item, and passed unchanged. A text passed as JSON is not, because its bytes change.</summary>
    public bool IsOfClient => Value.Type.Carrier == Parameter.Type.Carrier && IsFromClient(Value);

    /// <summary>Adds the bounds of the receiving parameter to the client's parameter.</summary>
    /// <param name="parameters">The client's parameters. They stay unchanged if the value does not come from the client.</param>
    public void Narrow(ParameterDefinition[] parameters)
    {
        switch (Value)
        {
            case var _ when !IsOfClient:
                break;
            case ArgumentExpression argument:
                parameters[argument.Index] = ParameterBounds.Narrow(parameters[argument.Index], Parameter);
                break;
            case ItemExpression { Source: ArgumentExpression list }:
                NarrowItem(ref parameters[list.Index], null);
                break;
            case MemberExpression { Source: ItemExpression { Source: ArgumentExpression list } } member:
                NarrowItem(ref parameters[list.Index], member.Name);
                break;
        }
    }

    /// <summary>Returns the client's value that an expression passes on, perhaps as another type; null if it computes.</summary>
    public static Expression? FindOfClient(Expression value) => value switch
    {
        CastExpression cast => FindOfClient(cast.Source),
        JsonExpression json => FindOfClient(json.Source),
        _ => IsFromClient(value) ? value : null,
    };

    private static bool IsFromClient(Expression value) => value is ArgumentExpression
        or ItemExpression { Source: ArgumentExpression }
        or MemberExpression { Source: ItemExpression { Source: ArgumentExpression } };

    /// <summary>Returns an item, or the member of it that a part of the list's definition describes.</summary>
    private static Expression GetPart(Expression item, ParameterDefinition part, ParameterDefinition list) => item switch
    {
        _ when list.Type.Element is not { Fields.Count: > 0 } => item,
        RecordExpression record => record.Members.FirstOrDefault(member => member.Name == part.Name)?.Expression ?? ConstantExpression.Null,
        ConstantExpression constant => new ConstantExpression(JsonMember.Read(constant.Constant.AsJson(), part.Name, part.Type), part.Type),
        _ => new MemberExpression(item, part.Name, part.Type),
    };

    /// <summary>Adds the bounds to the items of a list, or to one member of them.</summary>
    private void NarrowItem(ref ParameterDefinition list, string? member) => list = DecimalArgument.CheckItems(list with
    {
        Items = [.. list.Items.Select(item => member is null || item.Name == member ? ParameterBounds.Narrow(item, Parameter) : item)],
    });
}
