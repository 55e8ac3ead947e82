using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>
/// Adds the schemas of <see cref="KeyApiSchemas"/> to an OpenAPI document, based on the JSON serialization metadata of their C# types. Only
/// the descriptions are taken from the schemas that ASP.NET Core generates. Those schemas declare every optional property as nullable and
/// allow strings for numbers, which would change the types in generated clients.
/// </summary>
internal sealed class SchemaGenerator(OpenApiDocument document, OpenApiDocumentTransformerContext context)
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { TypeInfoResolver = ApiDocs.SchemaTypes };

    /// <summary>
    /// Creates the schema of an option that takes a string or another type. The string must come first: a generator without unions, such as
    /// NSwag, uses only the first type, and existing code passes strings.
    /// </summary>
    internal static OpenApiSchema CreateStringOr(JsonSchemaType other) =>
        new() { OneOf = [new OpenApiSchema { Type = JsonSchemaType.String }, new OpenApiSchema { Type = other }] };

    internal async Task AddAllAsync(CancellationToken cancellationToken)
    {
        foreach (var record in KeyApiSchemas.All)
        {
            var documented = await context.GetOrCreateSchemaAsync(record.Type, cancellationToken: cancellationToken);
            document.AddComponent(record.Name, CreateObjectSchema(record, documented));
        }

        PatchSchemas.AddTo(document);
        document.AddComponent(ApiSchemas.WatchEvent, new OpenApiSchema
        {
            Description = "One server-sent event. Its `data` field is JSON text, shown here as parsed. Ignore events with other names.",
            OneOf = [.. KeyApiSchemas.Events.Select(kind => CreateEventSchema(kind.Names, kind.Data))],
        });
    }

    private OpenApiSchema CreateObjectSchema(RecordSchema record, OpenApiSchema documented)
    {
        var properties = Json.GetTypeInfo(record.Type).Properties;
        return new()
        {
            Type = JsonSchemaType.Object,
            Description = JoinCommentLines(documented.Description),
            Required = properties.Where(static property => property.IsRequired).Select(static property => property.Name)
                .Concat(record.AlwaysPresent).ToHashSet(),
            Properties = properties.ToDictionary(
                static property => property.Name,
                IOpenApiSchema (property) =>
                    CreatePropertySchema(property, JoinCommentLines(documented.Properties![property.Name].Description))),
            Examples = [JsonNode.Parse(record.Example)!],
        };
    }

    private IOpenApiSchema CreatePropertySchema(JsonPropertyInfo property, string? description)
    {
        if (FindReference(property.PropertyType) is { } reference)
        {
            reference.Description = description;
            return reference;
        }

        var schema = property.CustomConverter is NumberOrStringConverter
            ? CreateStringOr(JsonSchemaType.Number)
            : CreateValueSchema(Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType);
        schema.Description = description;

        // Declare optional numbers and flags as nullable. Otherwise generated clients cannot distinguish 0 from absent, and send
        // "quorum":0.
        if (property.IsGetNullable && (IsWrittenIfNull(property) || schema.Type is JsonSchemaType.Integer or JsonSchemaType.Boolean))
        {
            schema.Type |= JsonSchemaType.Null;
        }

        return schema;
    }

    private OpenApiSchema CreateValueSchema(Type type) => type switch
    {
        _ when type == typeof(RawJson) => new() { Description = "Any JSON value" },
        _ when type == typeof(string) => new() { Type = JsonSchemaType.String },
        _ when type == typeof(bool) => new() { Type = JsonSchemaType.Boolean },
        _ when type == typeof(int) || type == typeof(long) => new() { Type = JsonSchemaType.Integer },
        _ when type == typeof(DateTimeOffset) => new() { Type = JsonSchemaType.String, Format = "date-time" },
        _ when type == typeof(DateTimeOffset?) => new() { Type = JsonSchemaType.String | JsonSchemaType.Null, Format = "date-time" },
        _ when Json.GetTypeInfo(type) is { Kind: JsonTypeInfoKind.Enumerable, ElementType: { } element } =>
            new() { Type = JsonSchemaType.Array, Items = CreateReferenceOrValueSchema(element) },
        _ => throw new NotSupportedException($"No OpenAPI schema is defined for properties of type {type}."),
    };

    private IOpenApiSchema CreateReferenceOrValueSchema(Type type) => FindReference(type) ?? (IOpenApiSchema)CreateValueSchema(type);

    /// <summary>Returns a reference to the published schema of a type; null if the type has none.</summary>
    private OpenApiSchemaReference? FindReference(Type type) =>
        KeyApiSchemas.All.FirstOrDefault(record => record.Type == type) is { } published ? new(published.Name, document) : null;

    private OpenApiSchema CreateEventSchema(string[] names, Type data) => new()
    {
        Type = JsonSchemaType.Object,
        Required = new HashSet<string> { "event", "data" },
        Properties = new Dictionary<string, IOpenApiSchema>
        {
            ["event"] = new OpenApiSchema { Type = JsonSchemaType.String, Enum = [.. names.Select(static name => JsonValue.Create(name))] },
            ["id"] = new OpenApiSchema { Type = JsonSchemaType.String, Description = "The position to resume from, if it has advanced" },
            ["retry"] = new OpenApiSchema { Type = JsonSchemaType.Integer, Description = "Milliseconds to wait before reconnecting" },
            ["data"] = CreateReferenceOrValueSchema(data),
        },
    };

    private static bool IsWrittenIfNull(JsonPropertyInfo property) =>
        property.AttributeProvider?.GetCustomAttributes(typeof(JsonIgnoreAttribute), inherit: false)
            is [JsonIgnoreAttribute { Condition: JsonIgnoreCondition.Never }];

    /// <summary>Removes the line breaks and indentation of an XML comment.</summary>
    private static string? JoinCommentLines(string? comment) => comment is null
        ? null
        : string.Join(' ', comment.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
}
