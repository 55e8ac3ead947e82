using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.HostTests.Node;

/// <summary>A certificate authority that issues one loopback certificate, which all nodes of a test share.</summary>
internal sealed class TestCertificateAuthority
{
    internal TestCertificateAuthority(
        string name, TempFolder folder, bool hasIntermediate = false, bool isExpired = false, int ageDays = 1)
    {
        string Write(string suffix, string pem)
        {
            var path = Path.Combine(folder.Path, name + suffix);
            System.IO.File.WriteAllText(path, pem);
            return path;
        }

        var from = DateTimeOffset.UtcNow.AddDays(-ageDays);
        var to = DateTimeOffset.UtcNow.AddDays(Math.Max(1, 1 - ageDays));
        using var authorityKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var authority = new CertificateRequest($"CN={name}", authorityKey, HashAlgorithmName.SHA256);
        authority.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true, hasPathLengthConstraint: false, pathLengthConstraint: 0, critical: true));
        using var authorityCertificate = authority.CreateSelfSigned(from, to);
        File = Write(".pem", authorityCertificate.ExportCertificatePem());

        using var issuerKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var issuer = new CertificateRequest($"CN={name} issuer", issuerKey, HashAlgorithmName.SHA256);
        issuer.CertificateExtensions.Add(authority.CertificateExtensions[0]);
        using var issued = issuer.Create(authorityCertificate, from, to, RandomNumberGenerator.GetBytes(8));
        using var intermediate = issued.CopyWithPrivateKey(issuerKey);

        using var nodeKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var node = new CertificateRequest("CN=node", nodeKey, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        node.CertificateExtensions.Add(names.Build());
        using var nodeCertificate = node.Create(
            hasIntermediate ? intermediate : authorityCertificate,
            from,
            isExpired ? from.AddHours(1) : to,
            RandomNumberGenerator.GetBytes(8));
        var chain = hasIntermediate ? "\n" + intermediate.ExportCertificatePem() : "";
        NodeCertificate = Write("-node.pem", nodeCertificate.ExportCertificatePem() + chain);
        NodeKey = Write("-node.key", nodeKey.ExportPkcs8PrivateKeyPem());
    }

    internal string File { get; }

    internal string NodeCertificate { get; }

    internal string NodeKey { get; }

    /// <summary>The settings with which a node requires mutual TLS of its peers.</summary>
    internal Dictionary<string, string?> CreatePeerSettings() => new()
    {
        ["Kestrel:Endpoints:Peer:Certificate:Path"] = NodeCertificate,
        ["Kestrel:Endpoints:Peer:Certificate:KeyPath"] = NodeKey,
        ["Kestrel:Endpoints:Peer:ClientCertificateMode"] = "RequireCertificate",
        ["Dynamo:PeerAuthority"] = File,
        ["Dynamo:PeerTlsOnly"] = "true",
    };
}
