using System.Net;
using System.Net.Sockets;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Transport.Carriers;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Frames;
using DaprDynamo.Transport.Links;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>Tests links between nodes over real sockets, both on plain TCP and on gRPC streams.</summary>
public class CarrierTests
{
    private static readonly DottedVersionVectorSet Large =
        DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor("node-1", 1, 1), new byte[3 * 1024 * 1024], out _);

    [Theory]
    [InlineData("tcp")]
    [InlineData("grpc")]
    [Trait("Tier", "CI")]
    public async Task Concurrent_multi_megabyte_requests_and_responses_arrive_intact(string kind)
    {
        await using var host = await Host.StartAsync(kind, new ReplicaRead(Large));
        using var client = host.Client();

        var responses = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ =>
            Send(client, host, new MergeReplica(Key.FromText("key"), Large, MergeCause.Write, new ClockEcho(1, 1)))));

        Assert.All(responses, response => Assert.Equal(Large, Assert.IsType<ReplicaRead>(response).Versions));
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("grpc")]
    public async Task Request_to_a_peer_of_another_cluster_fails_as_refused_with_the_reason(string kind)
    {
        await using var host = await Host.StartAsync(kind, ReplicaMerged.Instance);
        using var client = host.Client(cluster: "another");

        var failure = Assert.IsType<PeerFailure>(await Send(client, host, Ping.Instance));

        Assert.Equal(PeerFailureKind.Refused, failure.Kind);
        Assert.Contains("another", failure.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("grpc")]
    public async Task Server_stops_despite_open_links(string kind)
    {
        var host = await Host.StartAsync(kind, ReplicaMerged.Instance);
        using var client = host.Client();
        Assert.IsType<ReplicaMerged>(await Send(client, host, Ping.Instance));

        host.Server.Links.Stop();

        await host.App.StopAsync(CancellationToken.None);
        await host.DisposeAsync();
        Assert.Equal(PeerFailureKind.Unreachable, Assert.IsType<PeerFailure>(await Send(client, host, Ping.Instance)).Kind);
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("grpc")]
    public async Task Closed_links_open_again_at_the_next_request(string kind)
    {
        await using var host = await Host.StartAsync(kind, ReplicaMerged.Instance, options: new TransportOptions { StopTimeoutMs = 0 });
        using var client = host.Client();
        Assert.IsType<ReplicaMerged>(await Send(client, host, Ping.Instance));

        client.CloseLinks();
        host.Server.Links.CloseLinks();

        await Poll.UntilAsync(async () => await Send(client, host, Ping.Instance) is ReplicaMerged, () => "No new link works.");
    }

    [Fact]
    public async Task Server_stops_despite_a_peer_that_reads_nothing()
    {
        await using var host = await Host.StartAsync("tcp", new ReplicaRead(Large), options: new TransportOptions { StopTimeoutMs = 100 });
        await using var link = await Host.CarrierTo("tcp", host.Address).ConnectAsync(
            PeerServer.ServerId, host.Address, CancellationToken.None);
        await LinkHandshake.OpenAsync(
            link, new LinkIdentity(PeerServer.ClientId, PeerServer.Cluster, null), PeerServer.ServerId, CancellationToken.None);
        var request = Ping.Instance.Encode();
        for (var id = 1U; id <= 20; id++)
        {
            FrameCodec.Write(link.Output, FrameKind.Request, id, timeoutMs: 600_000, request);
        }

        await link.Output.FlushAsync();
        await Poll.UntilAsync(() => host.Server.Handled > 1, () => "No request arrived.");

        host.Server.Links.Stop();

        await host.App.StopAsync(CancellationToken.None).WithTimeoutAsync(() => "The server is still waiting for the peer.");
    }

    [Fact]
    public async Task Each_lookup_of_the_peer_port_uses_a_new_connection()
    {
        await using var host = await Host.StartAsync("tcp", ReplicaMerged.Instance);
        var carrier = Host.CarrierTo("tcp", host.Address);

        await (await carrier.ConnectAsync(PeerServer.ServerId, host.Address, CancellationToken.None)).DisposeAsync();
        await (await carrier.ConnectAsync(PeerServer.ServerId, host.Address, CancellationToken.None)).DisposeAsync();

        // Each lookup must use its own connection. A pooled one could hang, because a firewall may have dropped its state while still
        // allowing new connections.
        Assert.Equal(2, host.PortLookupConnections.Distinct().Count());
    }

    [Fact]
    public async Task Failed_lookup_of_the_peer_port_reports_the_status_and_detail()
    {
        await using var host = await Host.StartAsync(
            "tcp", ReplicaMerged.Instance, status: 403, body: """{"detail":"Unknown host name."}""");
        using var client = host.Client();

        var failure = Assert.IsType<PeerFailure>(await Send(client, host, Ping.Instance));

        Assert.Contains("HTTP 403", failure.Detail, StringComparison.Ordinal);
        Assert.EndsWith("Details: Unknown host name.", failure.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("grpc")]
    public async Task Request_to_a_closed_port_fails_as_unreachable(string kind)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var closedAddress = new Uri($"http://127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}");
        listener.Stop();
        using var server = new PeerServer(ReplicaMerged.Instance);
        using var client = server.Client(carrier: Host.CarrierTo(kind, closedAddress));

        var response = await client.SendAsync(
            PeerServer.Member with { Address = closedAddress }, Ping.Instance, PeerServer.InSeconds(30), CancellationToken.None);

        Assert.Equal(PeerFailureKind.Unreachable, Assert.IsType<PeerFailure>(response).Kind);
    }

    [Theory]
    [InlineData("tcp", 200, false)]
    [InlineData("tcp", 404, true)]
    [InlineData("tcp", 405, true)]
    [InlineData("tcp", 503, false)]
    [InlineData("grpc", 404, true)]
    [InlineData("grpc", 503, false)]
    public async Task Unrelated_web_server_at_a_peer_address_is_reported_as_an_unreachable_peer(
        string kind, int status, bool isFromOtherService)
    {
        await using var foreignServer = await Host.StartAsync(kind, ReplicaMerged.Instance, status);
        using var client = foreignServer.Client();

        var failure = Assert.IsType<PeerFailure>(await Send(client, foreignServer, Ping.Instance));

        Assert.Equal((PeerFailureKind.Unreachable, isFromOtherService), (failure.Kind, failure.IsFromNonNodeService));
    }

    private static Task<PeerResponse> Send(PeerLinks client, Host host, PeerRequest request) =>
        client.SendAsync(PeerServer.Member with { Address = host.Address }, request, PeerServer.InSeconds(120), CancellationToken.None);

    /// <summary>A web server that listens on a public port and a peer port, as a node does.</summary>
    private sealed class Host : IAsyncDisposable
    {
        private readonly string _kind;

        private Host(string kind, PeerResponse response, int? foreignStatus, string foreignBody, TransportOptions options)
        {
            _kind = kind;
            Server = new PeerServer(response, options);
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.Services.AddSingleton(Server.Links).AddPeerLinks();
            // Disable the shutdown timeout. Otherwise, a server that wrongly waits for a peer would eventually abort the connection and
            // pass the test.
            builder.Services.Configure<HostOptions>(static host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
            ListenOptions? peers = null;
            builder.WebHost.ConfigureKestrel(kestrel =>
            {
                kestrel.Listen(
                    IPAddress.Loopback, 0, listen => listen.Protocols = kind == "tcp" ? HttpProtocols.Http1 : HttpProtocols.Http2);
                kestrel.Listen(IPAddress.Loopback, 0, listen =>
                {
                    peers = listen;
                    listen.UseConnectionHandler<TcpLinkHandler>();
                });
            });
            App = builder.Build();
            if (foreignStatus is { } status)
            {
                App.Run(async context =>
                {
                    context.Response.StatusCode = status;
                    await context.Response.WriteAsync(foreignBody);

                    // Returning would reset the request stream. A client that is still writing then sees the reset instead of the status.
                    await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
                });
                return;
            }

            App.MapGet(PeerPort.Path, (HttpContext context) =>
            {
                PortLookupConnections.Add(context.Connection.Id);
                return new PeerPort(PeerServer.ServerId, peers!.IPEndPoint!.Port);
            });
            App.MapPeerLinks();
        }

        internal WebApplication App { get; }

        internal PeerServer Server { get; }

        /// <summary>The connection ID of each request that looked up the peer port.</summary>
        internal List<string> PortLookupConnections { get; } = [];

        internal Uri Address { get; private set; } = new("http://localhost");

        public async ValueTask DisposeAsync()
        {
            await App.DisposeAsync();
            Server.Dispose();
        }

        /// <summary>Starts the web server.</summary>
        /// <param name="kind">The protocol that carries links between nodes: "tcp" or "grpc".</param>
        /// <param name="response">The node's response to every peer request.</param>
        /// <param name="status">If set, the host acts as an unrelated web server that returns this HTTP status for every request.</param>
        /// <param name="body">The response body of the unrelated web server.</param>
        /// <param name="options">The node's transport options.</param>
        internal static async Task<Host> StartAsync(
            string kind, PeerResponse response, int? status = null, string body = "A shop.", TransportOptions? options = null)
        {
            var host = new Host(kind, response, status, body, options ?? new TransportOptions());
            await host.App.StartAsync();
            host.Address = new Uri(host.App.Urls.First());
            return host;
        }

        internal PeerLinks Client(string cluster = PeerServer.Cluster) =>
            Server.Client(cluster: cluster, carrier: CarrierTo(_kind, Address));

        internal static ILinkCarrier CarrierTo(string kind, Uri address) => kind == "tcp"
            ? new TcpCarrier(static () => new SocketsHttpHandler { UseProxy = false }, new() { ConnectTimeoutMs = 60_000 }, new PeerTls())
            : new GrpcCarrier(_ => GrpcChannel.ForAddress(address).CreateCallInvoker());
    }
}
