using DaprDynamo.HttpApi.Problems;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Portal.Http;

/// <summary>Adds a body to error responses that have none: an HTML page for browsers, and problem details for other clients.</summary>
internal static class UnhandledProblems
{
    private const string NotFoundPage = "/not-found";

    internal static void UseProblems(this IApplicationBuilder app)
    {
        app.UseExceptionProblems(static failure => failure switch
        {
            BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge } => Problem.ValueTooLarge,
            BadHttpRequestException refused => Problem.BadRequest(refused.StatusCode, refused.Message),
            _ => Problem.Internal,
        });
        app.UseWhen(
            IsBrowserPageRequest, static pages => pages.UseStatusCodePagesWithReExecute(NotFoundPage, createScopeForStatusCodePages: true));
        app.UseWhen(static context => !IsBrowserPageRequest(context), static programs => programs.UseStatusCodePages(static pages =>
            ForStatus(pages.HttpContext.Response.StatusCode).WriteAsync(pages.HttpContext)));
    }

    /// <summary>Whether the request is a GET that accepts HTML, as a browser's navigation does.</summary>
    internal static bool IsBrowserPageRequest(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method)
        && context.Request.Headers[HeaderNames.Accept].ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);

    private static Problem ForStatus(int status) => status switch
    {
        StatusCodes.Status401Unauthorized => Problem.Unauthorized,
        StatusCodes.Status404NotFound => Problem.NoSuchPath,
        StatusCodes.Status405MethodNotAllowed => Problem.MethodNotAllowed,
        _ => Problem.BadRequest(status, "Invalid request."),
    };
}
