using System.Net;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;
using OpenIddict.Abstractions;
using OpenIddict.Server;
using OpenIddict.Server.AspNetCore;
using Xunit;
using static OpenIddict.Server.OpenIddictServerEvents;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>
/// A real OpenID Connect provider (OpenIddict) on a free loopback port. It requires PKCE and the client secret. Its sign-in page has one
/// link for each user, and asks for no password.
/// </summary>
public sealed class TestIdentityProvider : IAsyncLifetime
{
    internal const string Operator = "olivia";
    internal const string Viewer = "victor";
    internal const string Monitor = "mona";
    internal const string UserWithoutRole = "nobody";

    /// <summary>An operator whose ID token is issued for another application.</summary>
    internal const string UserWithWrongAudience = "walter";

    internal const string ClientSecret = "portals-client-secret";

    private const string ClientId = "portal";
    private const string NameClaim = "preferred_username";

    private static readonly Dictionary<string, string[]> GroupsByUser = new(StringComparer.Ordinal)
    {
        [Operator] = ["staff", "noc", "dba"],
        [Viewer] = ["developers", "noc"],
        [Monitor] = ["noc"],
        [UserWithoutRole] = ["staff", "DBA", "operator"],
        [UserWithWrongAudience] = ["dba"],
    };

    private WebApplication _host = null!;

    /// <summary>The arguments that make a portal use this provider.</summary>
    internal string[] PortalArguments => ArgumentsFor(_host.Urls.First());

    internal static string[] ArgumentsFor(string authority) =>
    [
        $"--Portal:Oidc:Authority={authority}", $"--Portal:Oidc:ClientId={ClientId}", $"--Portal:Oidc:ClientSecret={ClientSecret}",
        "--Portal:Oidc:Scopes:0=groups", "--Portal:Oidc:RoleClaim=groups", "--Portal:Oidc:Operators:0=dba",
        "--Portal:Oidc:Viewers:0=developers", "--Portal:Oidc:Monitors:0=noc", "--Portal:Oidc:TimeoutMs=600000",
    ];

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddRouting();
        builder.Services.AddOpenIddict().AddServer(Configure);
        _host = builder.Build();
        _host.UseAuthentication();
        _host.MapGet("/authorize", Authorize);
        await _host.StartAsync();
    }

    public async ValueTask DisposeAsync() => await _host.DisposeAsync();

    /// <summary>Follows the redirects of a single sign-on as a browser would, and returns the location of the last one.</summary>
    internal static async Task<string> SignInAsync(PortalUnderTest portal, string user, string returnUrl = "/cluster")
    {
        using var completed = await portal.Http.GetAsync(await GetCallbackUrlAsync(portal, user, returnUrl));
        Assert.Equal(HttpStatusCode.Redirect, completed.StatusCode);
        return completed.Headers.Location!.OriginalString;
    }

    /// <summary>Starts a single sign-on, and returns the URL with which the provider sends the browser back to the portal.</summary>
    internal static async Task<Uri> GetCallbackUrlAsync(PortalUnderTest portal, string user, string returnUrl = "/cluster")
    {
        using var started = await portal.Http.GetAsync($"/sign-in/oidc?returnUrl={Uri.EscapeDataString(returnUrl)}");
        Assert.True(started.Headers.Location is { IsAbsoluteUri: true }, portal.Output);
        using var authorized = await portal.Http.GetAsync($"{started.Headers.Location.AbsoluteUri}&user={user}");
        Assert.True(authorized.StatusCode == HttpStatusCode.Redirect, await authorized.Content.ReadAsStringAsync());
        return authorized.Headers.Location!;
    }

    private static void Configure(OpenIddictServerBuilder server)
    {
        // Degraded mode needs no database. The handlers below then validate the client.
        server.EnableDegradedMode().AllowAuthorizationCodeFlow().RequireProofKeyForCodeExchange().RegisterScopes("profile", "groups")
            .SetAuthorizationEndpointUris("authorize").SetTokenEndpointUris("token")
            .AddSigningKey(ScriptedIdentityProvider.GetSharedKey())
            .AddEncryptionKey(new SymmetricSecurityKey(RandomNumberGenerator.GetBytes(32)))
            .UseAspNetCore().EnableAuthorizationEndpointPassthrough().DisableTransportSecurityRequirement();
        server.AddEventHandler<ValidateAuthorizationRequestContext>(handler => handler.UseInlineHandler(request => RejectUnless(
            request, request.ClientId == ClientId && request.Request.HasScope("groups"))));
        server.AddEventHandler<ValidateTokenRequestContext>(handler => handler.UseInlineHandler(request => RejectUnless(
            request, request.ClientId == ClientId && request.Request.ClientSecret == ClientSecret)));
        server.AddEventHandler<ProcessSignInContext>(handler => handler.UseInlineHandler(ChangeAudience)
            .SetOrder(OpenIddictServerHandlers.PrepareIdentityTokenPrincipal.Descriptor.Order + 1));
    }

    private static ValueTask RejectUnless(BaseValidatingContext request, bool isValid)
    {
        if (!isValid)
        {
            request.Reject(OpenIddictConstants.Errors.InvalidClient);
        }

        return ValueTask.CompletedTask;
    }

    private static ValueTask ChangeAudience(ProcessSignInContext signIn)
    {
        if (signIn.IdentityTokenPrincipal?.GetClaim(NameClaim) == UserWithWrongAudience)
        {
            signIn.IdentityTokenPrincipal.SetAudiences("another-application");
        }

        return ValueTask.CompletedTask;
    }

    private static IResult Authorize(HttpRequest request, string? user)
    {
        if (user is null)
        {
            var url = HtmlEncoder.Default.Encode(request.GetEncodedUrl());
            var links = GroupsByUser.Keys.Select(name => $"""<p><a href="{url}&amp;user={name}">{name}</a></p>""");
            return Results.Content($"""<!DOCTYPE html><link rel="icon" href="data:,">{string.Concat(links)}""", "text/html");
        }

        var identity = new ClaimsIdentity("test");
        identity.SetClaim("sub", $"id-of-{user}").SetClaim(NameClaim, user).SetClaims("groups", [.. GroupsByUser[user]]);
        identity.SetScopes("openid").SetDestinations(static _ => [OpenIddictConstants.Destinations.IdentityToken]);
        return Results.SignIn(new ClaimsPrincipal(identity), null, OpenIddictServerAspNetCoreDefaults.AuthenticationScheme);
    }
}
