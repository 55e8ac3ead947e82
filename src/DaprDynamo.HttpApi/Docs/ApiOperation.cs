using Microsoft.OpenApi;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>
/// Describes an operation for the OpenAPI document. ASP.NET Core cannot infer the description, because the operation's handler parses raw
/// requests.
/// </summary>
/// <param name="Path">The path template.</param>
/// <param name="Id">The operation ID. Generated clients name their methods after it, so it must not change.</param>
/// <param name="Tag">The heading under which the reference page lists the operation.</param>
/// <param name="Summary">A short title.</param>
public sealed record ApiOperation(HttpMethod Method, string Path, string Id, string Tag, string Summary)
{
    /// <summary>A longer description in Markdown; null if there is none.</summary>
    public string? Description { get; init; }

    /// <summary>The path, query and header parameters.</summary>
    public IReadOnlyList<ApiParameter> Parameters { get; init; } = [];

    /// <summary>The schema of the request body, one of <see cref="ApiSchemas"/>; null if the operation takes no body.</summary>
    public string? Body { get; init; }

    /// <summary>Other kinds of body, selected by their content type. Many generators support only <see cref="Body"/>.</summary>
    public IReadOnlyList<(string MediaType, string Schema)> AlternativeBodies { get; init; } = [];

    /// <summary>All possible responses.</summary>
    public required IReadOnlyList<ApiResponse> Responses { get; init; }

    /// <summary>
    /// Whether the operation can extend a value's expiry. If so, all its responses are documented with the header that reports a skipped
    /// renewal.
    /// </summary>
    public bool CanExtendTtl { get; init; }

    /// <summary>Whether the operation needs no token, even if the host has one.</summary>
    public bool AllowsAnonymous { get; init; }
}

/// <summary>A parameter of an operation. It is required if the path template names it, and otherwise optional.</summary>
/// <param name="Text">The description.</param>
/// <param name="Schema">The values that it takes; null for any string.</param>
/// <param name="IsHeader">Whether it is a header rather than a query parameter.</param>
public sealed record ApiParameter(string Name, string Text, IOpenApiSchema? Schema = null, bool IsHeader = false)
{
    public static OpenApiSchema CreateFlagSchema() => SchemaGenerator.CreateStringOr(JsonSchemaType.Boolean);
}

/// <summary>A possible response of an operation.</summary>
/// <param name="Text">The description.</param>
/// <param name="Schema">The schema of the body, one of <see cref="ApiSchemas"/>; null if the response has no body.</param>
/// <param name="HasETag">Whether the response can have an <c>ETag</c> header.</param>
public sealed record ApiResponse(int Status, string Text, string? Schema = ApiSchemas.Problem, bool HasETag = false)
{
    /// <summary>The schema of each event, if the client can ask for server-sent events instead of JSON; otherwise null.</summary>
    public string? EventSchema { get; init; }
}
