using System.Security.Cryptography.X509Certificates;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>The validity period of a certificate that a host presents or trusts.</summary>
/// <param name="Setting">The setting that names the certificate, or the chain or bundle that contains it.</param>
public sealed record CertificateLifetime(string Setting, string Subject, DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    // Automatic renewal usually happens when a third of the lifetime remains, so a short-lived certificate warns only if that has failed.
    private const double WarningShare = 0.2;

    private static readonly TimeSpan MaxWarningPeriod = TimeSpan.FromDays(30);

    public static CertificateLifetime Of(string setting, X509Certificate2 certificate) =>
        new(setting, certificate.Subject, certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());

    /// <summary>Whether the certificate has expired, or should have been renewed by now.</summary>
    public bool IsExpiringAt(DateTimeOffset now) =>
        NotAfter - now < MaxWarningPeriod && NotAfter - now < (NotAfter - NotBefore) * WarningShare;
}
