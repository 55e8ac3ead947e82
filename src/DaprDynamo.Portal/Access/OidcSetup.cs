using DaprDynamo.Portal.Configuration;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Configures single sign-on: the authorization code flow with PKCE, which ends in the same cookie as a sign-in with a token. The portal
/// contacts the provider only while a user signs in, so it starts and serves its other users while the provider is down.
/// </summary>
internal static class OidcSetup
{
    internal static void AddOidc(this AuthenticationBuilder authentication)
    {
        authentication.Services.AddSingleton<OidcSignIn>();
        authentication.Services.AddOptions<OpenIdConnectOptions>(OpenIdConnectDefaults.AuthenticationScheme)
            .Configure<PortalOptions, OidcSignIn>(static (handler, options, signIn) => Configure(handler, options.Oidc, signIn));
        authentication.AddOpenIdConnect();
    }

    /// <summary>Maps the endpoint that sends a browser to the provider.</summary>
    internal static void MapOidc(this IEndpointRouteBuilder routes) =>
        routes.MapGet(SignInPaths.OidcStart, routes.ServiceProvider.GetRequiredService<OidcSignIn>().StartAsync)
            .AllowAnonymous().ExcludeFromDescription();

    private static void Configure(OpenIdConnectOptions handler, OidcOptions oidc, OidcSignIn signIn)
    {
        handler.Authority = oidc.Authority;
        handler.RequireHttpsMetadata = new Uri(oidc.Authority).Scheme == Uri.UriSchemeHttps;
        handler.BackchannelTimeout = TimeSpan.FromMilliseconds(oidc.TimeoutMs);
        handler.ClientId = oidc.ClientId;
        handler.ClientSecret = oidc.ClientSecret.Length > 0 ? oidc.ClientSecret : null;
        handler.ResponseType = OpenIdConnectResponseType.Code;
        handler.UsePkce = true;
        foreach (var scope in oidc.Scopes)
        {
            handler.Scope.Add(scope);
        }

        // Keep the claims as the provider sent them, because the settings name them.
        handler.MapInboundClaims = false;
        handler.ClaimActions.Clear();

        // Have the provider respond with a GET. The default, a cross-site POST, is rejected by RequestGuard, and needs SameSite=None
        // cookies, which browsers accept only over HTTPS.
        handler.ResponseMode = OpenIdConnectResponseMode.Query;
        handler.CallbackPath = SignInPaths.OidcCallback;
        foreach (var cookie in new[] { handler.CorrelationCookie, handler.NonceCookie })
        {
            cookie.SameSite = SameSiteMode.Lax;
            cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        }

        // Disable the handler's sign-out paths. They would delete the cookie without ending the sign-in in SignInRegistry.
        handler.RemoteSignOutPath = PathString.Empty;
        handler.SignedOutCallbackPath = PathString.Empty;

        handler.SignInScheme = CookieAuthenticationDefaults.AuthenticationScheme;
        handler.Events.OnTicketReceived = signIn.CompleteAsync;
        handler.Events.OnRemoteFailure = signIn.RejectAsync;
    }
}
