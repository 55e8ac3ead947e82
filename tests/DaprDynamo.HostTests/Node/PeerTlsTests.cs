using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests mutual TLS on the links between nodes, and the renewal of certificates.</summary>
public sealed class PeerTlsTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Nodes_with_certificates_of_one_authority_form_a_cluster(bool hasIntermediate)
    {
        var authority = new TestCertificateAuthority("cluster", _folder, hasIntermediate);
        await using var cluster = await TestCluster.StartAsync(2, authority.CreatePeerSettings());

        using var created = await cluster[1].Http.PostAsJsonAsync("/v1/key?quorum=2", new { value = 1 });

        Assert.Equal(HttpStatusCode.Created, created.StatusCode);
    }

    [Fact]
    public async Task Node_with_a_certificate_of_another_authority_cannot_join()
    {
        await using var cluster = await TestCluster.StartAsync(1, new TestCertificateAuthority("cluster", _folder).CreatePeerSettings());

        var untrusted = await cluster.AddAsync(2, new TestCertificateAuthority("strangers", _folder).CreatePeerSettings());

        await Poll.UntilAsync(() => untrusted.Output(100).Contains("certificate", StringComparison.Ordinal), () => untrusted.Output(100));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await untrusted.Http.GetAsync("/healthz/ready")).StatusCode);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_that_requires_TLS_rejects_a_seed_without_TLS()
    {
        await using var cluster = await TestCluster.StartAsync(1);

        var tlsOnly = await cluster.AddAsync(2, new TestCertificateAuthority("cluster", _folder).CreatePeerSettings());

        await Poll.UntilAsync(() => tlsOnly.Output(100).Contains("does not use TLS", StringComparison.Ordinal), () => tlsOnly.Output(100));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Renewed_certificate_is_used_on_both_ports_without_closing_a_connection()
    {
        var files = new TestCertificateAuthority("cluster", _folder);
        var settings = files.CreatePeerSettings();
        settings["urls"] = "https://127.0.0.1:0";
        settings["Kestrel:Certificates:Default:Path"] = files.NodeCertificate;
        settings["Kestrel:Certificates:Default:KeyPath"] = files.NodeKey;
        await using var node = await TestNode.StartAsync(settings);
        var peerEndpoint = node.Host.Services.GetRequiredService<PeerEndpoint>();
        int[] ports = [node.Address.Port, peerEndpoint.Port];
        var first = ReadThumbprint();
        await using var open = await ConnectAsync(ports[0]);

        await File.WriteAllTextAsync(files.NodeKey, "not a key");
        await Poll.UntilAsync(() => node.Output(100).Contains("cannot be used", StringComparison.Ordinal), () => node.Output(100));
        _ = new TestCertificateAuthority("cluster", _folder, isExpired: true);
        await Poll.UntilAsync(() => node.Output(100).Contains("has expired", StringComparison.Ordinal), () => node.Output(100));
        Assert.Equal([first, first], await ReadServedAsync());

        _ = new TestCertificateAuthority("cluster", _folder);
        var renewed = ReadThumbprint();
        await Poll.ForValueAsync(ReadServedAsync, served => served.All(each => each == renewed), "The certificate is not renewed.");
        Assert.Equal(renewed, peerEndpoint.Certificate!.TargetCertificate.GetCertHashString());
        await open.WriteAsync("GET /healthz/live HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        using var response = new StreamReader(open);
        Assert.Equal("HTTP/1.1 200 OK", await response.ReadLineAsync());

        string ReadThumbprint()
        {
            using var certificate = X509CertificateLoader.LoadCertificateFromFile(files.NodeCertificate);
            return certificate.GetCertHashString();
        }

        Task<string[]> ReadServedAsync() => Task.WhenAll(ports.Select(async port =>
        {
            await using var connection = await ConnectAsync(port);
            return connection.RemoteCertificate!.GetCertHashString();
        }));
    }

    // Accepts any certificate, because the caller compares it.
    private static async Task<SslStream> ConnectAsync(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        });
        return tls;
    }
}
