using DaprDynamo.Cluster;
using DaprDynamo.Node;
using DaprDynamo.Node.Access;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.Testing.Hosting;

/// <summary>An in-memory node that keeps its address and its data across restarts. The caller serializes starts and stops.</summary>
internal sealed class MemoryNode(string id) : IAsyncDisposable
{
    private readonly ReservedPort _port = new();
    private readonly RetainedStore _store = new();
    private volatile InProcessNode? _host;

    internal string Id => id;

    internal Uri Address => _port.Address;

    internal bool IsRunning => _host is not null;

    /// <summary>The engine of the running node.</summary>
    internal StorageNode Engine => _host!.Running.Node;

    /// <summary>Why the running node ignores some of its clients or tokens.</summary>
    internal IReadOnlyList<string> TokenErrors => _host!.Host.Services.GetRequiredService<NodeTokens>().Errors;

    /// <summary>Starts the node unless it is running, and returns when it listens.</summary>
    /// <param name="shared">What all nodes of the cluster have in common.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    internal async Task StartAsync(InProcessNodeOptions shared, CancellationToken cancellationToken)
    {
        var options = shared with
        {
            NodeId = id,
            Address = Address.GetLeftPart(UriPartial.Authority),
            ConfigureServices = shared.ConfigureServices + _store.AddTo + UseReservedPort,
        };
        _host ??= await RunDetachedAsync(() => InProcessNode.StartAsync(options, cancellationToken)).ConfigureAwait(false);
    }

    internal async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _host, null) is { } host)
        {
            await Task.Run(() => host.DisposeAsync().AsTask()).ConfigureAwait(false);
            _port.Reclaim();
        }
    }

    /// <summary>Stops the node, and discards all that it has stored.</summary>
    internal async Task EraseAsync()
    {
        await StopAsync().ConfigureAwait(false);
        _store.Discard();
    }

    public async ValueTask DisposeAsync()
    {
        using (_port)
        {
            await StopAsync().ConfigureAwait(false);
        }
    }

    /// <summary>The node's loops would otherwise run on the test's synchronization context, and inherit its trace and log scope.</summary>
    private static Task<InProcessNode> RunDetachedAsync(Func<Task<InProcessNode>> start)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(start);
        }
    }

    private void UseReservedPort(IServiceCollection services) =>
        services.Configure<SocketTransportOptions>(sockets => sockets.CreateBoundListenSocket = _port.CreateListenSocket);
}
