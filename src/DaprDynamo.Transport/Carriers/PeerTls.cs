using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace DaprDynamo.Transport.Carriers;

/// <summary>
/// The TLS settings for direct links between nodes: the trusted CAs and the client certificate. The server certificate is configured
/// separately, on the web server's peer port.
/// </summary>
public sealed record PeerTls
{
    /// <summary>Returns the CAs that currently sign the nodes' certificates; null to use the machine's trust store.</summary>
    public Func<X509Certificate2Collection?> TrustedAuthorities { get; init; } = static () => null;

    /// <summary>Returns the client certificate and its intermediates, for peers that request one; null if the node has none yet.</summary>
    public Func<SslStreamCertificateContext?> OwnCertificate { get; init; } = static () => null;

    /// <summary>Whether to reject a peer whose port does not use TLS.</summary>
    public bool IsTlsRequired { get; init; }

    /// <summary>Creates the policy for validating one peer's certificate; null for the system default.</summary>
    public X509ChainPolicy? NewChainPolicy() => CreateChainPolicy(TrustedAuthorities());

    /// <summary>Creates a policy that trusts only <paramref name="authorities"/>; null for the system default if they are null.</summary>
    internal static X509ChainPolicy? CreateChainPolicy(X509Certificate2Collection? authorities)
    {
        if (authorities is null)
        {
            return null;
        }

        // Skip revocation checks, because private CAs rarely publish revocation lists. Consul's own clients skip them too.
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }

    /// <summary>Reads the certificates in a PEM file; null if the file is unreadable or contains none.</summary>
    public static X509Certificate2Collection? ReadCaCertificates(string file)
    {
        var authorities = new X509Certificate2Collection();
        try
        {
            authorities.ImportFromPemFile(file);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return null;
        }

        return authorities.Count > 0 ? authorities : null;
    }

    internal SslClientAuthenticationOptions ClientOptionsForHost(string host) => new()
    {
        TargetHost = host,
        CertificateChainPolicy = NewChainPolicy(),
        ClientCertificateContext = OwnCertificate(),

        // A resumed session would keep the certificates from before a renewal.
        AllowTlsResume = false,
    };
}
