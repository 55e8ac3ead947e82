using System.Security.Cryptography;
using System.Text;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>Identifies a token without revealing it, as in <c>/admin/tokens</c>.</summary>
public static class TokenFingerprint
{
    /// <summary>Returns the first eight hexadecimal digits of the token's SHA-256 hash.</summary>
    public static string Of(string secret) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)), 0, 4);
}
