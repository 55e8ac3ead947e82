using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.Json;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Configuration;
using Microsoft.AspNetCore.Authentication.Cookies;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Maps the claims of a validated ID token to a portal user. No claim is copied, so a provider cannot set the claims that the portal relies
/// on, and a long list of groups does not enlarge the cookie.
/// </summary>
internal sealed class OidcUserMapper(PortalOptions options)
{
    private const string RulesHashClaim = "oidc-rules-hash";
    private const string SubjectClaim = "sub";

    private readonly OidcOptions _oidc = options.Oidc;
    private readonly string _rulesHash = HashRules(options.Oidc);

    /// <summary>Returns the provider's permanent ID of a user. Unlike the name, the user cannot change it.</summary>
    internal static string SubjectOf(ClaimsPrincipal idToken) => AuditLog.TruncateKey(idToken.FindFirstValue(SubjectClaim) ?? "");

    /// <summary>Returns the user with the highest role that the claims grant; null if they grant none.</summary>
    internal ClaimsPrincipal? CreateUser(ClaimsPrincipal idToken)
    {
        if (FindRole(idToken) is not { } role)
        {
            return null;
        }

        Claim[] claims = [new(ClaimTypes.Name, NameOf(idToken, role)), new(ClaimTypes.Role, role), new(RulesHashClaim, _rulesHash)];
        return new(new ClaimsIdentity(claims, CookieAuthenticationDefaults.AuthenticationScheme));
    }

    /// <summary>
    /// Returns a user's name for the audit log, such as <c>ada (viewer)</c>. The suffix keeps a person called <c>operator</c> or
    /// <c>unknown</c> apart from the holders of a token and from unauthenticated callers.
    /// </summary>
    internal string NameOf(ClaimsPrincipal idToken, string role)
    {
        var name = idToken.FindFirstValue(_oidc.NameClaim);
        return $"{(string.IsNullOrWhiteSpace(name) ? SubjectOf(idToken) : AuditLog.TruncateKey(name))} ({role})";
    }

    /// <summary>
    /// Returns whether a user signed in through the provider under the current settings. Changing the provider or the roles therefore ends
    /// those sign-ins.
    /// </summary>
    internal bool HasCurrentRules(ClaimsPrincipal user) => user.HasClaim(RulesHashClaim, _rulesHash);

    private static string HashRules(OidcOptions oidc) => Convert.ToBase64String(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(
        new { oidc.Authority, oidc.ClientId, oidc.RoleClaim, oidc.Operators, oidc.Viewers, oidc.Monitors })));

    private string? FindRole(ClaimsPrincipal idToken)
    {
        var values = idToken.Claims.Where(claim => claim.Type == _oidc.RoleClaim).Select(claim => claim.Value)
            .ToHashSet(StringComparer.Ordinal);
        if (values.Overlaps(_oidc.Operators))
        {
            return AccessSetup.OperatorRole;
        }

        if (values.Overlaps(_oidc.Viewers))
        {
            return AccessSetup.ViewerRole;
        }

        return values.Overlaps(_oidc.Monitors) ? AccessSetup.MonitorRole : null;
    }
}
