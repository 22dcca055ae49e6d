using System.Text;
using Csmr.Composition.Plans;
using Csmr.TestKit.Machines;

namespace Csmr.Simulation.Tests.Released;

/// <summary>Draws the arguments of clients' calls.</summary>
/// <param name="generator">Draws values.</param>
internal sealed class CallArguments(InvocationGenerator generator)
{
    /// <summary>Draws the arguments of a call.</summary>
    /// <param name="operation">The operation.</param>
    /// <returns>A JSON object.</returns>
    public byte[] Next(OperationPlan operation) => Write(new JsonBuilder(), operation.Parameters).ToUtf8();

    private JsonBuilder Write(JsonBuilder json, IReadOnlyList<ParameterDefinition> parameters)
    {
        json.BeginObject();
        foreach (var parameter in parameters)
        {
            if (parameter.Type.Element is not { } element)
            {
                if (Draw(parameter) is { IsNull: false } value)
                {
                    json.Member(parameter.Name).Value(value);
                }
            }
            else if (!parameter.IsOptional || generator.Below(2) == 0)
            {
                json.Member(parameter.Name).BeginList();
                for (var left = generator.Below(Math.Min(parameter.ItemsMax ?? 4, 4) + 1); left > 0; left--)
                {
                    WriteItem(json, element, parameter.Items);
                }

                json.EndList();
            }
        }

        return json.EndObject();
    }

    private void WriteItem(JsonBuilder json, ValueType element, IReadOnlyList<ParameterDefinition> items)
    {
        if (element.Fields.Count > 0)
        {
            Write(json, [.. element.Fields.Select(field => items.FirstOrDefault(item => item.Name == field.Name) ?? new ParameterDefinition(field.Name, field.Type, "") { IsOptional = field.IsNullable })]);
        }
        else
        {
            json.Value(Draw((items is [var only] ? only : new ParameterDefinition("item", element, "")) with { IsOptional = false }));
        }
    }

    // Random texts are no cron expressions, time zones, prices, cursors or rules for missed runs.
    private Value Draw(ParameterDefinition parameter) => parameter.Name switch
    {
        "cron" when parameter.CheckText is not null => Pick("* * * * * *", "*/2 * * * * *", "30 2 * * *"),
        "timeZone" when parameter.CheckText is not null => Pick("UTC"),
        "price" when parameter.Type == ValueType.Json => Value.OfJson(Encoding.UTF8.GetBytes(Pick("3", "1.50", "0.1").AsString())),
        "money" => PickMoney(),
        "from" or "to" when parameter is { CheckValue: not null, IsOptional: true } => PickMoney(),
        "after" when parameter.CheckText is not null => Value.Null,
        "missed" when parameter.Type == ValueType.String => Pick("skip", "once", "all", "some"),
        _ => DrawAny(parameter),
    };

    private Value Pick(params string[] texts) => Value.Of(texts[generator.Below(texts.Length)]);

    // A statement refuses the message for 13.
    private Value PickMoney() => Value.OfJson(Encoding.UTF8.GetBytes(Pick("0", "1.50", "13", "13", "100").AsString()));

    private Value DrawAny(ParameterDefinition parameter) =>
        generator.Next(new OperationDefinition { Name = "draw", Summary = "", Access = OperationAccess.Update, Parameters = [parameter], Fields = [] })[0];
}
