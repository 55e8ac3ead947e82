using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using DaprDynamo.Disk;
using Microsoft.Extensions.Configuration;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>Either a certificate, or why it cannot be used.</summary>
internal readonly union CertificateOrError(SslStreamCertificateContext, string);

/// <summary>A TLS certificate that Kestrel's settings name by path, in PEM or PKCS #12 format.</summary>
internal sealed class CertificateFile(IConfigurationSection settings, string contentRoot)
{
    private const string ServerAuthenticationOid = "1.3.6.1.5.5.7.3.1";

    private readonly string _path = Path.Combine(contentRoot, settings["Path"]!);
    private readonly string? _keyPath = settings["KeyPath"] is { Length: > 0 } keyPath ? Path.Combine(contentRoot, keyPath) : null;
    private readonly string? _password = settings["Password"];

    internal string SettingPath => settings.Path;

    internal IEnumerable<string> Files => _keyPath is null ? [_path] : [_path, _keyPath];

    /// <summary>Reads the certificate, its private key and the intermediate certificates that follow it.</summary>
    internal CertificateOrError Read()
    {
        try
        {
            var chain = _keyPath is null ? X509CertificateLoader.LoadPkcs12CollectionFromFile(_path, _password) : ReadPem();
            return chain.FirstOrDefault(static certificate => certificate.HasPrivateKey) is { } own
                ? SslStreamCertificateContext.Create(own, chain, offline: true)
                : $"'{_path}' has no private key";
        }
        catch (Exception failure)
            when (failure is CryptographicException or ArgumentException || DiskErrors.IsFileError(failure))
        {
            return $"'{_path}' cannot be used: {failure.Message}";
        }
    }

    /// <summary>Reads the certificate to replace one that works. It rejects a certificate that every peer would reject now.</summary>
    /// <returns>Either the certificate, or why it cannot be used. If that is because it is not valid yet, also when it will be.</returns>
    internal (SslStreamCertificateContext? Certificate, string? Error, DateTimeOffset? ValidFrom) ReadRenewal(DateTimeOffset now) =>
        Read() switch
        {
            SslStreamCertificateContext certificate => CheckRenewal(certificate, now),
            string error => (null, error, null),
        };

    private (SslStreamCertificateContext? Certificate, string? Error, DateTimeOffset? ValidFrom) CheckRenewal(
        SslStreamCertificateContext certificate, DateTimeOffset now)
    {
        var own = certificate.TargetCertificate;
        var validFrom = certificate.IntermediateCertificates.Append(own).Max(static each => each.NotBefore.ToUniversalTime());
        return own switch
        {
            _ when own.NotAfter.ToUniversalTime() < now => (null, $"'{_path}' has expired", null),
            _ when !AllowsServers(own) => (null, $"'{_path}' does not allow server authentication", null),
            _ when validFrom > now => (null, $"'{_path}' is not valid until {validFrom:u}, and takes effect then", validFrom),
            _ => (certificate, null, null),
        };
    }

    private static bool AllowsServers(X509Certificate2 certificate) => certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
        .All(static extension => extension.EnhancedKeyUsages.Cast<Oid>().Any(static usage => usage.Value == ServerAuthenticationOid));

    private X509Certificate2Collection ReadPem()
    {
        using var own = _password is null
            ? X509Certificate2.CreateFromPemFile(_path, _keyPath)
            : X509Certificate2.CreateFromEncryptedPemFile(_path, _password, _keyPath);

        // TLS on Windows cannot use a key that exists only in memory, so import it through PKCS #12.
        var chain = X509CertificateLoader.LoadPkcs12Collection(own.Export(X509ContentType.Pkcs12), password: null);
        chain.ImportFromPemFile(_path);
        return chain;
    }
}
