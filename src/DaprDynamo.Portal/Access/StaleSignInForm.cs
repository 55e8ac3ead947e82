using System.Security.Claims;
using Microsoft.AspNetCore.Antiforgery;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Handles a sign-in form whose antiforgery token does not match, which the framework would reject with an empty 400. A token is bound to
/// its user, so that happens to every open form once another tab has signed in.
/// </summary>
internal sealed class StaleSignInForm(RequestDelegate next, IAntiforgery antiforgery)
{
    /// <summary>The value of <see cref="SignInPaths.FailureParameter"/> with which the form is shown again.</summary>
    internal const string Failure = "FormExpired";

    public Task InvokeAsync(HttpContext context) => IsSignInForm(context.Request) ? CheckAsync(context) : next(context);

    private static bool IsSignInForm(HttpRequest request) => HttpMethods.IsPost(request.Method)
        && request.Path.StartsWithSegments(SignInPaths.SignIn, out var rest) && (rest.Value is null or "" or "/")
        && request.HasFormContentType;

    private async Task CheckAsync(HttpContext context)
    {
        var isValid = await IsValidAsync(context);
        if (!isValid)
        {
            // The form may be from before the sign-in. It still has to match this browser's antiforgery cookie.
            context.User = new ClaimsPrincipal(new ClaimsIdentity());
            isValid = await IsValidAsync(context);
        }

        if (isValid)
        {
            await next(context);
            return;
        }

        var query = QueryString.Create(SignInPaths.FailureParameter, Failure)
            .Add(SignInPaths.ReturnUrlParameter, context.Request.Query[SignInPaths.ReturnUrlParameter].ToString());
        context.Response.Redirect($"{context.Request.PathBase}{SignInPaths.SignIn}{query}");
    }

    private async Task<bool> IsValidAsync(HttpContext context)
    {
        try
        {
            return await antiforgery.IsRequestValidAsync(context);
        }
        catch (AntiforgeryValidationException)
        {
            // The body is no readable form.
            return false;
        }
    }
}
