using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Portal.Access;

/// <summary>Maps the portal's tokens to principals and back, so that revoking a token ends its sign-ins.</summary>
internal sealed class TokenValidator(PortalTokens tokens)
{
    private const string TokenHashClaim = "token-hash";

    /// <summary>
    /// Returns the principal that an access token grants, with the operator or viewer role; null if the token is invalid.
    /// </summary>
    internal ClaimsPrincipal? Authenticate(string secret, string scheme, HttpContext context)
    {
        if (tokens.Users.Find(secret) is not { } token)
        {
            return null;
        }

        token.RecordUse(context, RequestCaller.Describe);
        var hash = Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));
        var role = token.Grant;
        return new(new ClaimsIdentity([new(ClaimTypes.Name, role), new(ClaimTypes.Role, role), new(TokenHashClaim, hash)], scheme));
    }

    /// <summary>Returns the token that the user presented; null if there is none, or it no longer grants the user's role.</summary>
    internal AcceptedToken<string>? FindTokenOf(ClaimsPrincipal user) =>
        user.FindFirst(TokenHashClaim) is { } hash
        && tokens.Users.FindByHash(Convert.FromBase64String(hash.Value)) is { } token
        && user.IsInRole(token.Grant)
            ? token
            : null;

    /// <summary>Returns the signal that the user's token is revoked. It is never cancelled for a user who presented no token.</summary>
    internal CancellationToken RevocationOf(ClaimsPrincipal user) =>
        FindTokenOf(user)?.Revoked ?? new CancellationToken(canceled: user.FindFirst(TokenHashClaim) is not null);

    /// <summary>Logs a warning for each token that is short enough to guess.</summary>
    internal void WarnAboutShortTokens(ILogger logger)
    {
        foreach (var token in tokens.Users.All.Where(static token => SignInThrottle.IsGuessable(token.Secret)))
        {
            logger.LogWarning(
                "{Setting} has only {Length} characters and could be guessed. "
                + "Use at least {SafeLength} random characters, for example from 'openssl rand -hex 16'",
                token.Setting,
                token.Secret.Length,
                SignInThrottle.MinUnguessableLength);
        }
    }
}
