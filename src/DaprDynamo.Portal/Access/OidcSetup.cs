using DaprDynamo.Portal.Configuration;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.DependencyInjection.Extensions;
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
        authentication.Services.Replace(ServiceDescriptor.Transient<OpenIdConnectHandler, OidcHandler>());

        // An unknown signing key makes the handler reload the provider's keys. By default, it fails the sign-in instead of waiting.
        AppContext.SetSwitch("Switch.Microsoft.IdentityModel.UpdateConfigAsBlocking", true);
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
        handler.BackchannelHttpHandler = new OidcClientSecretHandler(handler);

        // The default of five minutes would block sign-ins after a failed reload of the keys. Callers cannot provoke reloads with forged
        // tokens, because ID tokens come only from the provider's token endpoint.
        handler.RefreshInterval = TimeSpan.FromSeconds(1);

        handler.ClientId = oidc.ClientId;
        handler.ClientSecret = oidc.ClientSecret.Length > 0 ? oidc.ClientSecret : null;
        handler.ResponseType = OpenIdConnectResponseType.Code;
        handler.UsePkce = true;
        if (oidc.OmitsProfileScope)
        {
            handler.Scope.Remove(OpenIdConnectScope.Profile);
        }

        foreach (var scope in oidc.Scopes)
        {
            handler.Scope.Add(scope);
        }

        handler.GetClaimsFromUserInfoEndpoint = true;
        handler.Events.OnUserInformationReceived = OidcHandler.KeepUserInfoAsync;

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
