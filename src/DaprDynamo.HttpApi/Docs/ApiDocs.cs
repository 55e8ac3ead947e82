using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;
using Scalar.AspNetCore;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>Serves a host's OpenAPI document and an interactive reference page.</summary>
public static class ApiDocs
{
    /// <summary>The path of the OpenAPI document.</summary>
    public const string DocumentPath = "/openapi/v1.json";

    /// <summary>The path of the reference page.</summary>
    public const string PagePath = "/docs";

    /// <summary>
    /// The key in <c>HttpContext.Items</c> of the nonce that the page's script has. A content security policy must allow that nonce.
    /// </summary>
    public const string NonceKey = ScalarOptions.NonceHttpContextItemKey;

    private const string DocumentName = "v1";

    /// <summary>The JSON metadata of the key API's types. A host without reflection must add it to its HTTP JSON options.</summary>
    public static IJsonTypeInfoResolver SchemaTypes { get; } = KeyApiJsonContext.Default;

    /// <summary>
    /// Registers the OpenAPI document. It describes the host's typed endpoints, its health endpoints and the given operations.
    /// </summary>
    /// <param name="operations">The operations that ASP.NET Core cannot infer from endpoints.</param>
    public static IServiceCollection AddApiDocs(
        this IServiceCollection services, string title, string version, IEnumerable<ApiOperation> operations) =>
        services.AddOpenApi(DocumentName, openApi =>
        {
            // The default is 3.2, which the common generators of clients cannot read yet.
            openApi.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1;
            openApi.AddSchemaTransformer<EnumSchemas>();
            openApi.AddDocumentTransformer(async (document, context, cancellationToken) =>
            {
                document.Info.Title = title;
                document.Info.Version = version;
                await new SchemaGenerator(document, context).AddAllAsync(cancellationToken);
                ApiDocument.AddOperationsAndSecurity(document, [.. operations, .. HealthDescription.Operations]);
            });
        });

    /// <summary>Maps the document and the reference page. The page loads nothing from other origins.</summary>
    /// <param name="endpoints">The host's route builder.</param>
    /// <param name="configure">Adjusts the page's options for each request.</param>
    public static IEndpointConventionBuilder MapApiDocs(
        this IEndpointRouteBuilder endpoints, Action<ScalarOptions, HttpContext>? configure = null)
    {
        var docs = endpoints.MapGroup("");
        docs.MapOpenApi("/openapi/{documentName}.json");
        docs.MapScalarApiReference(PagePath, (options, context) =>
        {
            options.WithOpenApiRoutePattern(DocumentPath).WithNonce().DisableDefaultFonts().DisableTelemetry()
                .DisableAgent().DisableMcp().HideClientButton().HideDeveloperTools();
            configure?.Invoke(options, context);
        });
        return docs;
    }
}
