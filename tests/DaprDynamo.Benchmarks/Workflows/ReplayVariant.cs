using System.Net.Sockets;
using DaprDynamo.Benchmarks.StateStore;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.TestKit.Processes;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using StateStoreClient = DaprDynamo.StateStore.Protocol.StateStore.StateStoreClient;

namespace DaprDynamo.Benchmarks.Workflows;

/// <summary>One build with one layout: its own nodes and state store, and the single connection that a sidecar would have.</summary>
internal sealed class ReplayVariant : IAsyncDisposable
{
    private readonly TempFolder _sockets = new();
    private readonly GrpcChannel _channel;

    public ReplayVariant(string name)
    {
        Name = name;
        var handler = new SocketsHttpHandler { UseProxy = false, ActivityHeadersPropagator = null, ConnectCallback = ConnectAsync };
        _channel = GrpcChannel.ForAddress("http://localhost", new() { HttpHandler = handler, DisposeHttpClient = true });
        var invoker = _channel.Intercept(static _ => new Metadata { { "x-component-instance", "statestore" } });
        State = new(invoker);
        Transactions = new(invoker);
    }

    public string Name { get; }

    public DynamoServers Servers { get; } = new();

    public StateStoreClient State { get; }

    public TransactionalStateStore.TransactionalStateStoreClient Transactions { get; }

    /// <param name="baselineFolder">Null for this build.</param>
    public async Task StartAsync(int nodes, bool isPacked, string? baselineFolder)
    {
        await Servers.StartAsync(nodes, _sockets.Path, baselineFolder);
        var addresses = string.Join(',', Servers.Cluster.Nodes.Select(static node => node.Address));
        var component = new ComponentMetadata { Entries = { ["nodes"] = addresses, ["actorStateStore"] = "true" } };
        if (isPacked)
        {
            component.Entries["workflowLayout"] = "packed";
        }

        await State.InitAsync(new() { Metadata = component });
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await Servers.DisposeAsync();
        _sockets.Dispose();
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(Path.Combine(_sockets.Path, "daprdynamo.sock")), cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
