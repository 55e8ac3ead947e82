using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.Json;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Configuration;
using Microsoft.AspNetCore.Authentication.Cookies;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Maps an account at the provider to a portal user. No claim is copied, so a provider cannot set the claims that the portal relies on,
/// and a long list of groups does not enlarge the cookie.
/// </summary>
internal sealed class OidcUserMapper(PortalOptions options)
{
    private const string RulesHashClaim = "oidc-rules-hash";

    private readonly OidcOptions _oidc = options.Oidc;
    private readonly string _rulesHash = HashRules(options.Oidc);

    /// <summary>Returns whether the ID token leaves open the user's role, the user's name, or whether their claims are verified.</summary>
    internal bool NeedsUserInfo(OidcAccount account) => FindRoleIn(account.IdToken) is null || account.FindText(_oidc.NameClaim) is null
        || account.LacksMarkOf(_oidc.RoleClaim) || account.LacksMarkOf(_oidc.NameClaim);

    /// <summary>Returns the user with the highest role that the claims grant; null if they grant none.</summary>
    internal ClaimsPrincipal? CreateUser(OidcAccount account)
    {
        if (FindRole(account) is not { } role)
        {
            return null;
        }

        Claim[] claims = [new(ClaimTypes.Name, NameOf(account, role)), new(ClaimTypes.Role, role), new(RulesHashClaim, _rulesHash)];
        return new(new ClaimsIdentity(claims, CookieAuthenticationDefaults.AuthenticationScheme));
    }

    /// <summary>
    /// Returns a user's name for the audit log, such as <c>ada (viewer)</c>. The suffix keeps a person called <c>operator</c> or
    /// <c>unknown</c> apart from the holders of a token and from unauthenticated callers.
    /// </summary>
    internal string NameOf(OidcAccount account, string role)
    {
        if ((account.FindText(_oidc.NameClaim) ?? account.FindText("email")) is { } name)
        {
            return $"{AuditLog.TruncateKey(name)} ({role})";
        }

        // Users can choose their full name, and two can have the same.
        return account.FindText("name") is { } fullName
            ? $"{AuditLog.TruncateKey(fullName)} [{account.Subject}] ({role})"
            : $"{account.Subject} ({role})";
    }

    /// <summary>Explains why an account has no role: the failure for the sign-in page, and the cause for the logs.</summary>
    internal (OidcFailure Failure, string Cause) ExplainRefusal(OidcAccount account)
    {
        var claim = _oidc.RoleClaim;
        if (account.IsUnverified(claim))
        {
            return (OidcFailure.NoRole, $"the provider has not verified the claim '{claim}'");
        }

        if (account.MayBeUnverified(claim))
        {
            return (OidcFailure.Rejected, $"only UserInfo can say whether the claim '{claim}' is verified, and that request failed");
        }

        if (account.ValuesOf(claim).Any())
        {
            return (OidcFailure.NoRole, $"no value of the claim '{claim}' grants a role");
        }

        // Without UserInfo, the user may well have a role, and should try again.
        return account.HasUserInfoFailed
            ? (OidcFailure.Rejected, $"the ID token lacks the claim '{claim}', and the UserInfo request failed")
            : (OidcFailure.NoRole, $"the claim '{claim}' is missing or empty");
    }

    /// <summary>
    /// Returns whether a user signed in through the provider under the current settings. Changing the provider or the roles therefore ends
    /// those sign-ins.
    /// </summary>
    internal bool HasCurrentRules(ClaimsPrincipal user) => user.HasClaim(RulesHashClaim, _rulesHash);

    private static string HashRules(OidcOptions oidc) => Convert.ToBase64String(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(
        new { oidc.Authority, oidc.ClientId, oidc.RoleClaim, oidc.Operators, oidc.Viewers, oidc.Monitors })));

    private string? FindRole(OidcAccount account) =>
        account.MayBeUnverified(_oidc.RoleClaim) ? null : account.Sources.Select(FindRoleIn).FirstOrDefault(role => role is not null);

    private string? FindRoleIn(OidcClaims claims)
    {
        var values = claims.ValuesOf(_oidc.RoleClaim).ToHashSet(StringComparer.Ordinal);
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
