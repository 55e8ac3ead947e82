using System.Diagnostics;
using System.Net;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Dapr;
using DaprDynamo.Transport.Carriers;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Links;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.Benchmarks.Peers;

/// <summary>
/// Measures the CPU cost of a replica read over a peer link, for both ends together and without a store. Both ends run in this process, and
/// the response is a constant record. It measures CPU time, which other load on the machine hardly affects.
/// </summary>
/// <param name="reads">The number of reads in each measurement.</param>
internal sealed class PeerRun(int reads) : IPeerRequestHandler
{
    private const string Cluster = "benchmark";
    private const int ValueSizeBytes = 128;
    private static readonly int[] Callers = [4, 32, 256];
    private static readonly ReadReplica Read = new(Key.FromText("key")) { SenderId = "node-1", RingEpoch = 1 };

    private readonly PeerResponse _response = new ReplicaRead(
        DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor("node-1", 1, 1), new byte[ValueSizeBytes], out _));

    public Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken) =>
        Task.FromResult(_response);

    internal async Task RunAsync()
    {
        var options = new TransportOptions();
        using var links = new LinkServer(
            this, new LinkIdentity("node-2", Cluster, null), options, TimeProvider.System, NullLogger<LinkServer>.Instance);
        await using var server = await StartServerAsync(links);
        var addresses = server.Urls.Select(url => new Uri(url)).ToList();
        using var tcp = new TcpCarrier(DirectHandler.Create, options, new PeerTls());
        var carriers = new (string Name, Uri Address, ILinkCarrier Carrier)[]
        {
            ("TCP", addresses[0], tcp),
            ("gRPC stream, no sidecar", addresses[1], new GrpcCarrier(_ => GrpcChannel.ForAddress(addresses[1]).CreateCallInvoker())),
        };
        foreach (var (name, address, carrier) in carriers)
        {
            using var client = new PeerLinks(
                carrier, new LinkIdentity("node-1", Cluster, null), options, TimeProvider.System, NullLogger<PeerLinks>.Instance);
            var peer = new MemberRecord("node-2", address, "default", MemberState.Ready, 1, 1, []);
            await Poll.UntilAsync(async () => await ReadAsync(client, peer) is ReplicaRead, () => "The link does not open.");
            await ReadAsync(client, peer, Callers[^1], reads);
            foreach (var callers in Callers)
            {
                var cpu = Process.GetCurrentProcess().TotalProcessorTime;
                var sent = client.Traffic.BatchCount;
                await ReadAsync(client, peer, callers, reads);
                cpu = Process.GetCurrentProcess().TotalProcessorTime - cpu;
                Console.WriteLine(
                    $"{name}, {callers} callers: {cpu.TotalMicroseconds / reads:0.0} µs of CPU a read, "
                    + $"{(double)reads / (client.Traffic.BatchCount - sent):0.0} reads a write");
            }
        }
    }

    private static Task ReadAsync(PeerLinks client, MemberRecord peer, int callers, int reads) =>
        Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
        {
            for (var count = 0; count < reads / callers; count++)
            {
                if (await ReadAsync(client, peer) is not ReplicaRead)
                {
                    throw new InvalidOperationException("A read failed.");
                }
            }
        })));

    private static Task<PeerResponse> ReadAsync(PeerLinks client, MemberRecord peer) =>
        client.SendAsync(peer, Read, Deadline.After(TimeSpan.FromMinutes(1), TimeProvider.System), CancellationToken.None);

    private static async Task<WebApplication> StartServerAsync(LinkServer links)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(links).AddPeerLinks();
        ListenOptions? peers = null;
        // Use the same socket scheduling as a real node.
        builder.WebHost.UseSockets(static sockets => sockets.UnsafePreferInlineScheduling = true);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2);
            kestrel.Listen(IPAddress.Loopback, 0, listen =>
            {
                peers = listen;
                listen.UseConnectionHandler<TcpLinkHandler>();
            });
        });
        var app = builder.Build();
        app.MapGet(PeerPort.Path, () => new PeerPort("node-2", peers!.IPEndPoint!.Port));
        app.MapPeerLinks();
        await app.StartAsync();
        return app;
    }
}
