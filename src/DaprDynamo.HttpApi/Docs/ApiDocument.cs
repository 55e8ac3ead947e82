using System.Globalization;
using System.Text.Json.Nodes;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Watches;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.OpenApi;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>Completes the OpenAPI document that ASP.NET Core generates from a host's typed endpoints.</summary>
internal static class ApiDocument
{
    private const string SecuritySchemeName = "token";
    private const string JsonMediaType = "application/json";
    private const string ProblemMediaType = "application/problem+json";

    /// <summary>The error responses that are documented for every operation that requires a token.</summary>
    private static readonly ApiResponse[] CommonErrors =
    [
        new(400, "A query parameter or a body that this operation does not take"),
        new(401, "The token is missing or wrong"),
        new(403, "The token does not permit this operation, or the request is a cross-origin request that is not allowed"),
        new(500, "Internal error. Search the server's log for the trace ID"),
    ];

    private static readonly (string Name, OpenApiHeader Header) ETagHeader = ("ETag", new OpenApiHeader
    {
        Description = "Identifies the key's current values. The header is absent if the key has no value, or if a write left the key with "
            + "concurrent values",
        Schema = new OpenApiSchema { Type = JsonSchemaType.String },
    });

    private static readonly OpenApiHeader RenewalSkippedHeader = new()
    {
        Description = "Present if 'ttl' was ignored because the caller may only read. The expiry is unchanged. The value is the reason: "
            + $"'{TtlRenewalGuard.ReadOnlySkipReason}' (a viewer, or a read-only portal) or "
            + $"'{TtlRenewalGuard.CrossOriginSkipReason}' (a web page on another origin)",
        Schema = new OpenApiSchema { Type = JsonSchemaType.String },
    };

    /// <summary>
    /// Adds the manually described operations to the OpenAPI document. Also adds the bearer token requirement and the error response
    /// schemas to the operations that ASP.NET Core has generated.
    /// </summary>
    internal static void AddOperationsAndSecurity(OpenApiDocument document, IEnumerable<ApiOperation> operations)
    {
        document.AddComponent(ApiSchemas.Health, HealthDescription.CreateSchema());
        document.AddComponent(SecuritySchemeName, new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.Http,
            Scheme = "bearer",
            Description = "Required if a token is configured. Requests from the portal's pages need no token if the user is signed in.",
        });
        foreach (var operation in document.Paths.Values.SelectMany(path => path.Operations ?? []).Select(verb => verb.Value))
        {
            operation.Responses ??= [];
            foreach (var (status, answer) in operation.Responses.Where(answer => answer.Key[0] is '4' or '5').ToList())
            {
                AddResponse(
                    operation, new ApiResponse(int.Parse(status, CultureInfo.InvariantCulture), answer.Description ?? ""), document);
            }

            RequireToken(operation, document);
        }

        foreach (var operation in operations)
        {
            AddOperation(operation, document);
        }
    }

    private static void AddOperation(ApiOperation described, OpenApiDocument document)
    {
        var operation = new OpenApiOperation
        {
            OperationId = described.Id,
            Summary = described.Summary,
            Description = described.Description,
            Tags = new HashSet<OpenApiTagReference> { new(described.Tag, document) },
            Parameters = [.. described.Parameters.Select(parameter => ParameterOf(parameter, described.Path))],
            RequestBody = described.Body is null
                ? null
                : new OpenApiRequestBody { Required = true, Content = CreateContent(JsonMediaType, described.Body, document) },
            Responses = [],
        };
        foreach (var (mediaType, schema) in described.AlternativeBodies)
        {
            operation.RequestBody!.Content![mediaType] = new OpenApiMediaType { Schema = new OpenApiSchemaReference(schema, document) };
        }

        foreach (var answer in described.Responses)
        {
            AddResponse(operation, answer, document);
        }

        foreach (var response in described.CanExtendTtl ? operation.Responses.Values.OfType<OpenApiResponse>() : [])
        {
            response.Headers ??= new Dictionary<string, IOpenApiHeader>(StringComparer.Ordinal);
            response.Headers[KeyApi.RenewalSkippedHeader] = RenewalSkippedHeader;
        }

        if (!described.AllowsAnonymous)
        {
            RequireToken(operation, document);
        }

        if (!document.Paths.TryGetValue(described.Path, out var path))
        {
            path = new OpenApiPathItem();
            document.Paths[described.Path] = path;
        }

        ((OpenApiPathItem)path).AddOperation(described.Method, operation);
        document.Tags ??= new HashSet<OpenApiTag>();
        document.Tags.Add(new OpenApiTag { Name = described.Tag });
    }

    private static void RequireToken(OpenApiOperation operation, OpenApiDocument document)
    {
        operation.Security = [new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(SecuritySchemeName, document)] = [] }];
        foreach (var refusal in CommonErrors.Where(refusal => !operation.Responses!.ContainsKey(FormatStatusCode(refusal.Status))))
        {
            AddResponse(operation, refusal, document);
        }
    }

    private static void AddResponse(OpenApiOperation operation, ApiResponse answer, OpenApiDocument document)
    {
        var mediaType = answer.Schema == ApiSchemas.Problem ? ProblemMediaType : JsonMediaType;
        var content = answer.Schema is null ? null : CreateContent(mediaType, answer.Schema, document);
        if (content is not null && answer.EventSchema is { } eventSchema)
        {
            // OpenAPI 3.1 has no notation for a stream. By convention, it is described as an array of its events.
            var events = new OpenApiSchema { Type = JsonSchemaType.Array, Items = new OpenApiSchemaReference(eventSchema, document) };
            content[EventStream.MediaType] = new OpenApiMediaType { Schema = events };
            DisableDefaultAcceptHeader(operation);
        }

        operation.Responses![FormatStatusCode(answer.Status)] = new OpenApiResponse
        {
            Description = answer.Text.Length == 0 ? ReasonPhrases.GetReasonPhrase(answer.Status) : answer.Text,
            Content = content,
            Headers = answer.HasETag
                ? new Dictionary<string, IOpenApiHeader>(StringComparer.Ordinal) { [ETagHeader.Name] = ETagHeader.Header }
                : null,
        };
    }

    /// <summary>
    /// Stops the interactive API reference page from sending its default <c>Accept</c> header for an operation. That header would include
    /// <c>text/event-stream</c>, which turns a request to list keys into a watch.
    /// </summary>
    private static void DisableDefaultAcceptHeader(OpenApiOperation operation) => operation.AddExtension(
        "x-scalar-disable-parameters", new JsonNodeExtension(JsonNode.Parse("""{"default-headers":{"default":{"accept":true}}}""")!));

    private static string FormatStatusCode(int status) => status.ToString(CultureInfo.InvariantCulture);

    private static Dictionary<string, IOpenApiMediaType> CreateContent(string type, string schema, OpenApiDocument document) =>
        new(StringComparer.Ordinal) { [type] = new OpenApiMediaType { Schema = new OpenApiSchemaReference(schema, document) } };

    private static OpenApiParameter ParameterOf(ApiParameter parameter, string path)
    {
        var isInPath = path.Contains($"{{{parameter.Name}}}", StringComparison.Ordinal);
        return new OpenApiParameter
        {
            Name = parameter.Name,
            In = isInPath ? ParameterLocation.Path : parameter.IsHeader ? ParameterLocation.Header : ParameterLocation.Query,
            Required = isInPath,
            Description = parameter.Text,
            Schema = parameter.Schema ?? new OpenApiSchema { Type = JsonSchemaType.String },
        };
    }
}
