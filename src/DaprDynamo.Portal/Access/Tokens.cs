using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Knows whose a token is, and whether a user who signed in would still be let in. Compares in a time that tells nothing of how much of a
/// token is right.
/// </summary>
internal sealed class Tokens(PortalOptions options)
{
    private const string TokenHashClaim = "token-hash";
    private const int SafeLength = 16;

    /// <summary>The user that a token stands for; null when it is nobody's.</summary>
    internal ClaimsPrincipal? UserOf(string token, string scheme)
    {
        var shown = Hash(token);
        var isOperator = options.Token.Length > 0 & CryptographicOperations.FixedTimeEquals(shown, Hash(options.Token));
        var isViewer = options.ViewerToken.Length > 0 & CryptographicOperations.FixedTimeEquals(shown, Hash(options.ViewerToken));
        return isOperator ? User(AccessSetup.OperatorRole, token, scheme) : isViewer ? User(AccessSetup.ViewerRole, token, scheme) : null;
    }

    /// <summary>Whether the token that a user signed in with is still what it was: another one, or none, ends the sign-in.</summary>
    internal bool IsStillLetIn(ClaimsPrincipal user)
    {
        var token = user.IsInRole(AccessSetup.OperatorRole) ? options.Token : user.IsInRole(AccessSetup.ViewerRole) ? options.ViewerToken : "";
        return token.Length > 0 && user.FindFirst(TokenHashClaim)?.Value == Convert.ToBase64String(Hash(token));
    }

    /// <summary>Tells the operator of tokens that are easy to guess.</summary>
    internal void Warn(ILogger logger)
    {
        foreach (var (name, token) in new[] { (nameof(options.Token), options.Token), (nameof(options.ViewerToken), options.ViewerToken) })
        {
            if (token.Length is > 0 and < SafeLength)
            {
                logger.LogWarning(
                    "{Setting} has only {Length} characters and could be guessed. "
                    + "Use at least {SafeLength} random characters, for example from 'openssl rand -hex 16'",
                    $"{PortalOptions.Section}:{name}",
                    token.Length,
                    SafeLength);
            }
        }
    }

    private static ClaimsPrincipal User(string role, string token, string scheme) => new(new ClaimsIdentity(
        [
            new Claim(ClaimTypes.Name, role),
            new Claim(ClaimTypes.Role, role),
            new Claim(TokenHashClaim, Convert.ToBase64String(Hash(token))),
        ],
        scheme));

    private static byte[] Hash(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
