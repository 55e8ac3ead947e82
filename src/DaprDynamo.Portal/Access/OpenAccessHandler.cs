using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Authenticates every caller as an operator if no sign-in is required. This is safe because the portal then listens only on loopback
/// addresses, and <see cref="RequestGuard"/> has already limited sidecar requests to the key API.
/// </summary>
internal sealed class OpenAccessHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory loggers, UrlEncoder encoder, SidecarPort sidecar)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, encoder)
{
    internal const string SchemeName = "open";

    protected override Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        var name = sidecar.IsFromSidecar(Context) ? "application" : "local user";
        var identity = new ClaimsIdentity([new(ClaimTypes.Name, name), new(ClaimTypes.Role, AccessSetup.OperatorRole)], SchemeName);
        return Task.FromResult(AuthenticateResult.Success(new AuthenticationTicket(new ClaimsPrincipal(identity), SchemeName)));
    }
}
