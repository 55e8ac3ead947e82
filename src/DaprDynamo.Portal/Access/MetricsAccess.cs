using System.Security.Claims;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.AspNetCore.Authorization;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Lets both signed-in users and scrapers with the metrics token (<c>Portal:MetricsToken</c>) read <c>/metrics</c>. That token is invalid
/// at every other endpoint.
/// </summary>
internal static class MetricsAccess
{
    private const string ScraperRole = PortalTokens.ScraperRole;

    internal static IEndpointConventionBuilder AllowScrapers(this IEndpointConventionBuilder endpoint) =>
        endpoint.WithMetadata(new OpenToScrapers()).RequireAuthorization(static policy => policy.RequireAssertion(MayScrapeAsync));

    /// <summary>Authenticates a request that sends the metrics token to <c>/metrics</c>.</summary>
    /// <returns>Null for any other token or endpoint.</returns>
    internal static ClaimsPrincipal? AuthenticateScraper(HttpContext context, string scheme)
    {
        var isOpen = context.GetEndpoint()?.Metadata.GetMetadata<OpenToScrapers>() is not null;
        var scrapers = context.RequestServices.GetRequiredService<PortalTokens>().Scrapers;
        if (!isOpen || scrapers.FindBearer(context.Request.Headers.Authorization) is not { } token)
        {
            return null;
        }

        token.RecordUse(context, RequestCaller.Describe);
        return new(new ClaimsIdentity([new(ClaimTypes.Name, ScraperRole), new(ClaimTypes.Role, ScraperRole)], scheme));
    }

    private static async Task<bool> MayScrapeAsync(AuthorizationHandlerContext access)
    {
        var authorization = ((HttpContext)access.Resource!).RequestServices.GetRequiredService<IAuthorizationService>();
        return access.User.IsInRole(ScraperRole) || (await authorization.AuthorizeAsync(access.User, Policies.ViewPolicy)).Succeeded;
    }

    private sealed class OpenToScrapers;
}
