using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Administration.Status;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;

namespace Csmr.Gateway.OpenApi;

/// <summary>Generates the schemas of the cluster routes' answers from their records.</summary>
internal sealed class StatusSchemas : ISchemaFilter
{
    // Generated clients have classes with these names. Other records are described in their places.
    private static readonly Type[] Named =
    [
        typeof(HealthAnswer), typeof(GroupSummary), typeof(ReplicaAnswer), typeof(PendingAnswer), typeof(GroupAnswer), typeof(GroupsAnswer),
        typeof(ClusterAnswer), typeof(ReplicationSetAnswer), typeof(Declaration), typeof(OperationAnswer), typeof(OperationsAnswer),
    ];

    public static void AddTo(OpenApiDocument document)
    {
        var options = new SchemaGeneratorOptions { SchemaIdSelector = NameOf, SchemaFilters = [new StatusSchemas()] };
        options.CustomTypeMappings[typeof(Value)] = static () => new OpenApiSchema();
        var generator = new SchemaGenerator(options, new JsonSerializerDataContractResolver(StatusJson.Options));
        var repository = new SchemaRepository();
        foreach (var type in Named)
        {
            generator.GenerateSchema(type, repository);
            document.Components!.Schemas![NameOf(type)] = repository.Schemas[NameOf(type)];
        }
    }

    public void Apply(IOpenApiSchema schema, SchemaFilterContext context)
    {
        if (schema is not OpenApiSchema { Properties: { Count: > 0 } members } record)
        {
            return;
        }

        // A later release may add members.
        record.AdditionalPropertiesAllowed = true;
        record.Description = context.Type.GetCustomAttribute<DescriptionAttribute>()?.Description;
        record.Required = new HashSet<string>(StringComparer.Ordinal);
        foreach (var name in members.Keys.ToArray())
        {
            var property = context.Type.GetProperties().First(known => JsonNamingPolicy.CamelCase.ConvertName(known.Name) == name);
            var writesNull = property.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Never };
            if (writesNull || property.IsDefined(typeof(RequiredAttribute))
                || new NullabilityInfoContext().Create(property).ReadState == NullabilityState.NotNull)
            {
                record.Required.Add(name);
            }

            if (property.IsDefined(typeof(UntypedAttribute)))
            {
                members[name] = new OpenApiSchema { Description = property.GetCustomAttribute<DescriptionAttribute>()?.Description };
            }
            else if (members[name] is OpenApiSchema member)
            {
                member.Type = writesNull ? member.Type | JsonSchemaType.Null : member.Type & ~JsonSchemaType.Null;
                member.Items = member.Items is { } items ? DescribeInPlace(items, context) : null;
            }
            else
            {
                members[name] = DescribeInPlace(members[name], context);
            }
        }
    }

    private static IOpenApiSchema DescribeInPlace(IOpenApiSchema schema, SchemaFilterContext context) =>
        schema is OpenApiSchemaReference { Reference.Id: { } id } && !Named.Any(type => NameOf(type) == id)
            ? context.SchemaRepository.Schemas.GetValueOrDefault(id, schema)
            : schema;

    private static string NameOf(Type type) => type.Name.Replace("Answer", "", StringComparison.Ordinal);
}
