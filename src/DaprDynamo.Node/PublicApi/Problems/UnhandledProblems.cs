using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Problems;

namespace DaprDynamo.Node.PublicApi.Problems;

/// <summary>
/// Adds problem details to errors that no endpoint wrote: unknown paths and methods, bodies that Kestrel rejected, and unhandled
/// exceptions.
/// </summary>
internal static class UnhandledProblems
{
    internal static void UseProblemDetails(this IApplicationBuilder app)
    {
        app.UseExceptionProblems(static failure => failure switch
        {
            BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge } => Problem.ValueTooLarge,
            BadHttpRequestException rejected => new Problem(rejected.StatusCode, ProblemTypes.BadRequest, rejected.Message),
            _ => Problem.Internal,
        });
        app.Use(DescribeEmptyErrorAsync);
    }

    // This replaces UseStatusCodePages, which adds a feature to every request and so invalidates the features that the request has cached.
    private static async Task DescribeEmptyErrorAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        var response = context.Response;
        if (response is { StatusCode: >= StatusCodes.Status400BadRequest, HasStarted: false, ContentLength: null, ContentType: null })
        {
            await ForStatus(response.StatusCode).WriteAsync(context);
        }
    }

    private static Problem ForStatus(int status) => status switch
    {
        // A 401 without a body can only come from the check of Dapr's app token, because the checks of the other tokens write their own
        // problem details.
        StatusCodes.Status401Unauthorized => Problem.WrongAppToken,
        StatusCodes.Status404NotFound => Problem.NoSuchPath,
        StatusCodes.Status405MethodNotAllowed => Problem.MethodNotAllowed,
        _ => new Problem(status, ProblemTypes.BadRequest, "Invalid request."),
    };
}
