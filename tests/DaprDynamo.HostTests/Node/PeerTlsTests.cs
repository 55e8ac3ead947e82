using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests mutual TLS on the links between nodes.</summary>
public sealed class PeerTlsTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Nodes_with_certificates_of_one_authority_form_a_cluster()
    {
        await using var cluster = await TestCluster.StartAsync(2, SettingsWith(new TestCertificateAuthority("cluster", _folder)));

        using var created = await cluster[1].Http.PostAsJsonAsync("/v1/key?quorum=2", new { value = 1 });

        Assert.Equal(HttpStatusCode.Created, created.StatusCode);
    }

    [Fact]
    public async Task Node_with_a_certificate_of_another_authority_cannot_join()
    {
        await using var cluster = await TestCluster.StartAsync(1, SettingsWith(new TestCertificateAuthority("cluster", _folder)));

        var untrusted = await cluster.AddAsync(2, SettingsWith(new TestCertificateAuthority("strangers", _folder)));

        await Poll.UntilAsync(() => untrusted.Output(100).Contains("certificate", StringComparison.Ordinal), () => untrusted.Output(100));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await untrusted.Http.GetAsync("/healthz/ready")).StatusCode);
    }

    [Fact]
    public async Task Node_that_requires_TLS_rejects_a_seed_without_TLS()
    {
        await using var cluster = await TestCluster.StartAsync(1);

        var tlsOnly = await cluster.AddAsync(2, SettingsWith(new TestCertificateAuthority("cluster", _folder)));

        await Poll.UntilAsync(() => tlsOnly.Output(100).Contains("does not use TLS", StringComparison.Ordinal), () => tlsOnly.Output(100));
    }

    private static Dictionary<string, string?> SettingsWith(TestCertificateAuthority authority) => new()
    {
        ["Kestrel:Endpoints:Peer:Certificate:Path"] = authority.NodeCertificate,
        ["Kestrel:Endpoints:Peer:Certificate:KeyPath"] = authority.NodeKey,
        ["Kestrel:Endpoints:Peer:ClientCertificateMode"] = "RequireCertificate",
        ["Dynamo:PeerAuthority"] = authority.File,
        ["Dynamo:PeerTlsOnly"] = "true",
    };

    /// <summary>A certificate authority that issues one loopback certificate, which all nodes of a test share.</summary>
    private sealed class TestCertificateAuthority
    {
        internal TestCertificateAuthority(string name, TempFolder folder)
        {
            string Write(string suffix, string pem)
            {
                var path = Path.Combine(folder.Path, name + suffix);
                System.IO.File.WriteAllText(path, pem);
                return path;
            }

            var from = DateTimeOffset.UtcNow.AddDays(-1);
            var to = DateTimeOffset.UtcNow.AddDays(1);
            using var authorityKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var authority = new CertificateRequest($"CN={name}", authorityKey, HashAlgorithmName.SHA256);
            authority.CertificateExtensions.Add(
                new X509BasicConstraintsExtension(
                    certificateAuthority: true, hasPathLengthConstraint: false, pathLengthConstraint: 0, critical: true));
            using var authorityCertificate = authority.CreateSelfSigned(from, to);
            File = Write(".pem", authorityCertificate.ExportCertificatePem());

            using var nodeKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var node = new CertificateRequest("CN=node", nodeKey, HashAlgorithmName.SHA256);
            var names = new SubjectAlternativeNameBuilder();
            names.AddIpAddress(IPAddress.Loopback);
            node.CertificateExtensions.Add(names.Build());
            using var nodeCertificate = node.Create(authorityCertificate, from, to, RandomNumberGenerator.GetBytes(8));
            NodeCertificate = Write("-node.pem", nodeCertificate.ExportCertificatePem());
            NodeKey = Write("-node.key", nodeKey.ExportPkcs8PrivateKeyPem());
        }

        internal string File { get; }

        internal string NodeCertificate { get; }

        internal string NodeKey { get; }
    }
}
