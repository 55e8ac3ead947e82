using System.Text.Json.Nodes;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>
/// Adds the member names to the OpenAPI schemas of enums that have a custom JSON converter, for which ASP.NET Core generates an empty
/// schema.
/// </summary>
internal sealed class EnumSchemas : IOpenApiSchemaTransformer
{
    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        var type = Nullable.GetUnderlyingType(context.JsonTypeInfo.Type) ?? context.JsonTypeInfo.Type;
        if (type.IsEnum && schema is { Type: null, Enum: null or [] })
        {
            schema.Enum = [.. Enum.GetNames(type).Select(name => JsonValue.Create(name))];
            if (type != context.JsonTypeInfo.Type)
            {
                schema.Enum.Add(null!);
            }
        }

        return Task.CompletedTask;
    }
}
