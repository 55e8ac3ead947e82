using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using DaprDynamo.Transport.Carriers;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Transport.Discovery;

/// <summary>The TLS settings of the connection to Consul.</summary>
/// <param name="Options">The trusted CAs and the client certificate.</param>
/// <param name="ServerName">The name to expect in the agent's certificate; null for the host of its address.</param>
internal sealed record ConsulTls(SslClientAuthenticationOptions Options, string? ServerName)
{
    private const string VerifyVariable = "CONSUL_HTTP_SSL_VERIFY";
    private const string CaFileVariable = "CONSUL_CACERT";
    private const string CaPathVariable = "CONSUL_CAPATH";
    private const string CertificateVariable = "CONSUL_CLIENT_CERT";
    private const string KeyVariable = "CONSUL_CLIENT_KEY";
    private const string ServerNameVariable = "CONSUL_TLS_SERVER_NAME";

    /// <summary>
    /// The names of Consul's TLS environment variables. If one is set although the connection uses plain HTTP, a warning is logged.
    /// </summary>
    internal static IReadOnlyList<string> Variables { get; } =
        [CaFileVariable, CaPathVariable, CertificateVariable, KeyVariable, ServerNameVariable];

    /// <summary>Reads the settings.</summary>
    /// <exception cref="ConsulException">A variable is invalid.</exception>
    internal static ConsulTls Read(ConsulVariables variables, ILogger logger)
    {
        var options = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = ReadChainPolicy(variables),
            ClientCertificateContext = ReadClientCertificate(variables),
        };
        if (!variables.ReadBoolean(VerifyVariable, defaultValue: true))
        {
            logger.LogWarning("Consul's certificate is not verified, because {Variable} is false", VerifyVariable);
#pragma warning disable CA5359 // The user turned verification off.
            options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        }

        return new ConsulTls(options, ReadServerName(variables));
    }

    /// <inheritdoc cref="ConsulAgent.Certificates"/>
    internal List<(string Variable, X509Certificate2 Certificate)> ListCertificates(ConsulVariables variables)
    {
        var caVariable = variables.ReadString(CaFileVariable) is null ? CaPathVariable : CaFileVariable;
        var trusted = Options.CertificateChainPolicy?.CustomTrustStore ?? [];
        var own = Options.ClientCertificateContext is { } client ? client.IntermediateCertificates.Prepend(client.TargetCertificate) : [];
        return [.. trusted.Select(each => (caVariable, each)), .. own.Select(static each => (CertificateVariable, each))];
    }

    /// <summary>
    /// Builds the policy for validating Consul's certificate from the CAs in <c>CONSUL_CACERT</c> or <c>CONSUL_CAPATH</c>.
    /// </summary>
    /// <returns>The policy; null if neither variable is set, so that the machine's CAs are trusted.</returns>
    private static X509ChainPolicy? ReadChainPolicy(ConsulVariables variables)
    {
        var authorities = variables.LoadFromPathVariable(CaFileVariable, static file => LoadCertificates([file]))
            ?? variables.LoadFromPathVariable(
                CaPathVariable, static path => LoadCertificates(Directory.GetFiles(path, "*", SearchOption.AllDirectories)));
        return PeerTls.CreateChainPolicy(authorities);
    }

    private static SslStreamCertificateContext? ReadClientCertificate(ConsulVariables variables)
    {
        if ((variables.ReadString(CertificateVariable) is null) != (variables.ReadString(KeyVariable) is null))
        {
            throw new ConsulException($"Set both {CertificateVariable} and {KeyVariable}, or neither.");
        }

        if (variables.LoadFromPathVariable(CertificateVariable, static file => LoadCertificates([file])) is not { } chain)
        {
            return null;
        }

        using var withKey = variables.LoadFromPathVariable(
            KeyVariable, file => X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), File.ReadAllText(file)))!;

        // Export the certificate to PKCS #12 and load it again, because TLS on Windows cannot use a private key that was loaded from PEM.
        var certificate = X509CertificateLoader.LoadPkcs12(withKey.Export(X509ContentType.Pkcs12), password: null);
        return SslStreamCertificateContext.Create(certificate, [.. chain.Skip(1)], offline: true);
    }

    private static string? ReadServerName(ConsulVariables variables)
    {
        if (variables.ReadString(ServerNameVariable) is not { } text)
        {
            return null;
        }

        // Parse the server name as a URL's host, so that a port after the name is accepted and ignored, as in Consul's own clients.
        if (!Uri.TryCreate($"https://{text}", UriKind.Absolute, out var uri)
            || uri is not { UserInfo: "", PathAndQuery: "/", Fragment: "" })
        {
            throw new ConsulException($"{ServerNameVariable} is '{text}', which is not a host name.");
        }

        return uri.HostNameType == UriHostNameType.IPv6 ? uri.Host : uri.IdnHost;
    }

    private static X509Certificate2Collection LoadCertificates(string[] files)
    {
        var certificates = new X509Certificate2Collection();
        foreach (var file in files)
        {
            certificates.ImportFromPemFile(file);
        }

        return certificates.Count > 0 ? certificates : throw new CryptographicException("It contains no PEM certificate.");
    }
}
