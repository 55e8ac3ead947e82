using System.Security.Claims;
using DaprDynamo.Dapr;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Guard;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.SignalR;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Configures authentication and authorization. With <c>Portal:Token</c> or single sign-on, users sign in and get a cookie, and API
/// clients send a bearer token with every request. Without both, every caller is an operator. The portal then listens only on loopback
/// addresses, and requests from its Dapr sidecar, which other machines can reach, are limited to the key API.
/// </summary>
internal static class AccessSetup
{
    internal const string OperatorRole = PortalTokens.OperatorRole;
    internal const string ViewerRole = PortalTokens.ViewerRole;
    internal const string MonitorRole = "monitor";

    private const string DefaultScheme = "portal";

    internal static void AddAccessControl(this IServiceCollection services, IConfiguration configuration)
    {
        services.AddSingleton<SignInThrottle>();
        services.AddSingleton<TokenValidator>();
        services.AddSingleton<OidcUserMapper>();
        services.AddSingleton<ConnectionCheck>();
        services.Configure<HubOptions>(static hubs => hubs.AddFilter<SignInHubFilter>());
        services.AddNetworkExposureCheck(static (provider, address) =>
            RequireSignInForPublicAddress(provider.GetRequiredService<PortalOptions>(), address));
        services.AddCrossOriginGuard();
        var authentication = services.AddAuthentication(DefaultScheme)
            .AddPolicyScheme(DefaultScheme, null, static scheme => scheme.ForwardDefaultSelector = ChooseScheme)
            .AddScheme<AuthenticationSchemeOptions, OpenAccessHandler>(OpenAccessHandler.SchemeName, null)
            .AddScheme<AuthenticationSchemeOptions, BearerHandler>(BearerHandler.SchemeName, null)
            .AddAppToken()
            .AddSignInCookie();
        if (OidcOptions.IsEnabledIn(configuration))
        {
            authentication.AddOidc();
        }

        services.AddAuthorization();
        services.AddOptions<AuthorizationOptions>().Configure<PortalOptions, SignInRegistry>(static (authorization, options, signIns) =>
        {
            bool CanView(ClaimsPrincipal user) => (user.IsInRole(OperatorRole) || user.IsInRole(ViewerRole)) && signIns.IsActive(user);
            bool CanMonitor(ClaimsPrincipal user) => CanView(user) || (user.IsInRole(MonitorRole) && signIns.IsActive(user));
            authorization.AddPolicy(Policies.HealthPolicy, policy => policy.RequireAssertion(access => CanMonitor(access.User)));
            authorization.AddPolicy(Policies.ViewPolicy, policy => policy.RequireAssertion(access => CanView(access.User)));
            authorization.AddPolicy(Policies.ModifyPolicy, policy => policy.RequireAssertion(access =>
                access.User.IsInRole(OperatorRole) && signIns.IsActive(access.User) && !options.ReadOnly));

            // An endpoint without its own policy requires a viewer or an operator. An unknown path returns 404 to any caller.
            authorization.DefaultPolicy = authorization.GetPolicy(Policies.ViewPolicy)!;
            authorization.FallbackPolicy = new AuthorizationPolicyBuilder()
                .RequireAssertion(access => access.Resource switch
                {
                    HttpContext context => context.GetEndpoint() is null || CanView(access.User),

                    // SignalR applies this policy to hub methods too, and monitors may use the hubs.
                    HubInvocationContext => CanMonitor(access.User),
                    _ => false,
                })
                .Build();
        });
        services.AddCascadingAuthenticationState();
    }

    /// <summary>Adds the access control middleware. Call it after routing, because the requirements are endpoint metadata.</summary>
    internal static void UseAccessControl(this WebApplication app)
    {
        app.Services.GetRequiredService<SidecarPort>().WarnIfWebUiMovedToOtherPort(app.Logger);
        app.Services.GetRequiredService<TokenValidator>().WarnAboutShortTokens(app.Logger);
        app.UseMiddleware<RequestGuard>();
        app.UseAuthentication();
        app.UseClientOrigin();
        app.UseAuthorization();
        app.UseMiddleware<StaleSignInForm>();
        app.UseAntiforgery();
    }

    /// <summary>Maps <c>/admin/tokens</c>. Viewers may not read it, because a fingerprint helps to guess a weak token.</summary>
    internal static void MapTokenUsage(this WebApplication app) => app
        .MapGet("/admin/tokens", app.Services.GetRequiredService<PortalTokens>().ReadUsage)
        .RequireAuthorization(Policies.ViewPolicy)
        .RequireAuthorization(static policy => policy.RequireRole(OperatorRole))
        .ExcludeFromDescription();

    /// <summary>
    /// Opens Blazor's own endpoints to monitors, whose pages need a circuit. Within a circuit, only the <c>Authorize</c> attribute of each
    /// page applies, and the fallback policy does not.
    /// </summary>
    internal static void AllowMonitorCircuits(EndpointBuilder endpoint)
    {
        if (endpoint is RouteEndpointBuilder { RoutePattern.RawText: { } route } && route.StartsWith("/_blazor", StringComparison.Ordinal))
        {
            endpoint.Metadata.Add(new AuthorizeAttribute(Policies.HealthPolicy));
        }
    }

    /// <summary>
    /// Whether the caller of a health endpoint may see the details of the checks, and not only the status. Health endpoints bypass the
    /// authorization middleware, so this method authenticates the caller itself.
    /// </summary>
    internal static async Task<bool> CanReadHealthDetailsAsync(HttpContext context)
    {
        var services = context.RequestServices;
        if (services.GetRequiredService<SidecarPort>().IsFromSidecar(context) && BearerHandler.GetToken(context) is null)
        {
            return false;
        }

        var authentication = await context.AuthenticateAsync();
        if (authentication.Principal is not { } user)
        {
            return false;
        }

        var authorization = await services.GetRequiredService<IAuthorizationService>().AuthorizeAsync(user, Policies.HealthPolicy);
        return authorization.Succeeded;
    }

    private static void RequireSignInForPublicAddress(PortalOptions options, string address)
    {
        if (!options.RequiresSignIn)
        {
            throw new StartupFailureException(
                $"The portal cannot listen on {address} without a token: anyone who can reach that address could change the cluster. "
                + $"Set {PortalOptions.Section}:{nameof(PortalOptions.Token)} or {OidcOptions.Section}:{nameof(OidcOptions.Authority)}, "
                + "or use a loopback address such as http://127.0.0.1:5080.",
                StartupFailure.ExitCodeBadOptions);
        }
    }

    private static string ChooseScheme(HttpContext context)
    {
        // While the portal's own tokens are closed, use the bearer scheme, so that only tokens that the nodes accept can pass.
        if (context.RequestServices.GetRequiredService<PortalTokens>().IsClosed)
        {
            return BearerHandler.SchemeName;
        }

        if (!context.RequestServices.GetRequiredService<PortalOptions>().RequiresSignIn)
        {
            var mayBeClient = BearerHandler.GetToken(context) is not null
                && context.RequestServices.GetRequiredService<INamedClients>().MayHaveSent(context);
            return mayBeClient ? BearerHandler.SchemeName : OpenAccessHandler.SchemeName;
        }

        return BearerHandler.GetToken(context) is not null || IsApiRequest(context)
            ? BearerHandler.SchemeName
            : CookieAuthenticationDefaults.AuthenticationScheme;
    }

    /// <summary>
    /// Whether the request comes from an API client, which gets 401 instead of a redirect to the sign-in page if it is unauthenticated.
    /// Requests with a cookie do not count, because the portal's own pages call the same API endpoints.
    /// </summary>
    private static bool IsApiRequest(HttpContext context) =>
        !context.Request.Headers.ContainsKey("Cookie")
            && context.GetEndpoint()?.Metadata.GetMetadata<IDisableCookieRedirectMetadata>() is not null;
}
