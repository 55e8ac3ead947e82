using System.Security.Cryptography;
using System.Text;

namespace DaprDynamo.Transport.Links;

/// <summary>
/// Mutual challenge-response authentication with the cluster token, which is never sent. Each side sends an HMAC of the hello and the
/// challenge. Both contain a nonce, so a proof cannot be replayed.
/// </summary>
internal static class LinkProof
{
    internal const int NonceSizeBytes = 32;

    /// <summary>Computes the HMAC with which the connecting node proves that it knows the cluster token.</summary>
    internal static byte[] ForConnectingSide(string? token, byte[] hello, byte[] challenge) => Sign(token, 1, hello, challenge);

    /// <summary>Computes the HMAC with which the accepting node proves that it knows the cluster token.</summary>
    internal static byte[] ForAcceptingSide(string? token, byte[] hello, byte[] challenge) => Sign(token, 2, hello, challenge);

    /// <summary>Verifies a proof in constant time.</summary>
    internal static bool Verify(ReadOnlySpan<byte> presented, byte[] expected) =>
        CryptographicOperations.FixedTimeEquals(presented, expected);

    private static byte[] Sign(string? token, byte side, byte[] hello, byte[] challenge)
    {
        if (token is null)
        {
            return [];
        }

        // Hash each message separately, so that bytes cannot be shifted from one to the other without changing the signature.
        byte[] transcript = [side, .. SHA256.HashData(hello), .. SHA256.HashData(challenge)];
        return HMACSHA256.HashData(Encoding.UTF8.GetBytes(token), transcript);
    }
}
