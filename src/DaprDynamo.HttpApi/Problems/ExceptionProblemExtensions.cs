using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;

namespace DaprDynamo.HttpApi.Problems;

/// <summary>Converts unhandled exceptions into problem details.</summary>
public static class ExceptionProblemExtensions
{
    /// <summary>Adds the exception handler. Malformed requests and cancellations are not logged, because the client caused them.</summary>
    /// <param name="app">The host's request pipeline.</param>
    /// <param name="describe">Maps an exception to the response.</param>
    public static IApplicationBuilder UseExceptionProblems(this IApplicationBuilder app, Func<Exception?, HttpProblem> describe) =>
        app.UseExceptionHandler(new ExceptionHandlerOptions
        {
            AllowStatusCode404Response = true,
            SuppressDiagnosticsCallback = static failure => failure.Exception is BadHttpRequestException or OperationCanceledException,
            ExceptionHandler = context => describe(context.Features.Get<IExceptionHandlerFeature>()?.Error).WriteAsync(context),
        });
}
