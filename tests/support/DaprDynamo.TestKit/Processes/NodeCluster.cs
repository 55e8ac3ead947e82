using System.Net.Http.Headers;
using DaprDynamo.Contracts.Connections;

namespace DaprDynamo.TestKit.Processes;

/// <summary>A cluster of storage nodes in child processes. Disposing of it kills the processes and deletes their data.</summary>
public sealed class NodeCluster : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly List<NodeProcess> _nodes = [];
    private readonly NodeClusterOptions _options;
    private IReadOnlyList<string> _arguments = [];

    private NodeCluster(NodeClusterOptions options)
    {
        _options = options;
        if (options.AdminToken is { } token)
        {
            // Send the admin token with every request. That is harmless for the key API, which ignores it.
            Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        }

        if (options.ApiTokenVariables.TryGetValue("DAPR_API_TOKEN", out var daprToken))
        {
            SidecarHttp.DefaultRequestHeaders.Add("dapr-api-token", daprToken);
        }
    }

    /// <summary>The Dapr sidecars; null if the nodes connect directly.</summary>
    public Sidecars? Sidecars { get; private set; }

    /// <summary>The nodes, including stopped ones.</summary>
    public IReadOnlyList<NodeProcess> Nodes => _nodes;

    /// <summary>The CPU time that the running nodes have used since they were last started.</summary>
    public TimeSpan ProcessorTime => Nodes.Aggregate(TimeSpan.Zero, static (sum, node) => sum + node.ProcessorTime);

    /// <summary>An HTTP client for requests to the nodes.</summary>
    /// <remarks>With the default handler, a connection that a stopping node resets can throw a bare socket exception.</remarks>
    public HttpClient Http { get; } =
        new(new SocketsHttpHandler { ConnectCallback = HappyEyeballs.ConnectCallback }) { Timeout = TestTimeout.Max };

    /// <summary>An HTTP client for requests to the sidecars.</summary>
    public HttpClient SidecarHttp { get; } = new() { Timeout = TestTimeout.Max };

    /// <summary>Starts the nodes and waits until all are ready.</summary>
    public static async Task<NodeCluster> StartAsync(NodeClusterOptions options)
    {
        var cluster = new NodeCluster(options);
        try
        {
            await cluster.PrepareAsync();
            await cluster.StartAllAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the node with this ID.</summary>
    public NodeProcess Node(string id) => Nodes.Single(node => node.Id == id);

    /// <summary>Starts every stopped node, and waits until all are ready.</summary>
    public async Task StartAllAsync()
    {
        foreach (var node in Nodes.Where(node => !node.IsRunning))
        {
            node.Start();
        }

        await Task.WhenAll(Nodes.Select(node => node.WaitUntilReadyAsync()));
        await WaitForStableRingAsync();
    }

    /// <summary>Adds a node with the initial nodes as its seeds, without starting it.</summary>
    public NodeProcess Add(string id, params string[] moreArguments)
    {
        var port = LoopbackPorts.FindFreeRange(2);
        var node = NewNode(id, NewAddress(port), port + 1, moreArguments);
        _nodes.Add(node);
        return node;
    }

    /// <summary>Replaces a stopped node with one that has the same ID and address but other arguments, without starting it.</summary>
    public NodeProcess Replace(NodeProcess node, params string[] moreArguments)
    {
        ArgumentNullException.ThrowIfNull(node);
        RemoveStoppedNode(node);
        var other = NewNode(node.Id, node.Address, node.PeerPort, moreArguments);
        _nodes.Add(other);
        return other;
    }

    /// <summary>Removes a stopped node from <see cref="Nodes"/>, so that it is no longer expected in the ring.</summary>
    public void RemoveStoppedNode(NodeProcess node)
    {
        ArgumentNullException.ThrowIfNull(node);
        if (node.IsRunning)
        {
            throw new InvalidOperationException($"{node.Id} is still running.");
        }

        _nodes.Remove(node);
    }

    /// <summary>Waits until all running nodes agree on a stable ring that contains exactly <see cref="Nodes"/>.</summary>
    public Task WaitForStableRingAsync()
    {
        var convergence = new RingConvergence([.. Nodes.Select(node => node.Id)]);
        var notListening = "";
        return Poll.UntilAsync(
            async () =>
            {
                try
                {
                    return convergence.HasConverged(
                        await Task.WhenAll(Nodes.Where(node => node.IsRunning).Select(node => node.MembersAsync())));
                }
                catch (HttpRequestException error)
                {
                    notListening = error.Message;
                    return false;
                }
            },
            () => $"The nodes do not agree on the ring: {convergence.LatestViewsDescription} {notListening}\n{Output(60)}",
            progress: () => convergence.Progress);
    }

    /// <summary>Returns the last output lines of each node, for the message of a failed test.</summary>
    public string Output(int linesOfEach) =>
        string.Join('\n', Nodes.Select(node => node.Output(linesOfEach)).Append(Sidecars?.Output(linesOfEach / 4)));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
        }
        finally
        {
            if (Sidecars is not null)
            {
                await Sidecars.DisposeAsync();
            }

            Http.Dispose();
            SidecarHttp.Dispose();
            _folder.Dispose();
        }
    }

    /// <summary>
    /// Picks a node's address. If the option <c>HidesNodesBehindSidecars</c> is set, it is a random loopback address that only the node's
    /// sidecar knows, so that peers cannot bypass Dapr.
    /// </summary>
    private Uri NewAddress(int port)
    {
        // Keep 127.0.0.1 on macOS, which has no other loopback address.
        var host = _options.HidesNodesBehindSidecars && !OperatingSystem.IsMacOS()
            ? $"127.{Random.Shared.Next(1, 255)}.{Random.Shared.Next(1, 255)}.{Random.Shared.Next(2, 255)}"
            : "127.0.0.1";
        return new Uri($"http://{host}:{port}");
    }

    private async Task PrepareAsync()
    {
        if (_options.InitialDataArchive is { } data)
        {
            _folder.Unpack(data);
        }

        var firstPort = LoopbackPorts.FindFreeRange(_options.Nodes * 2);
        var nodes = Enumerable.Range(0, _options.Nodes).Select(index => (Id: $"node-{index + 1}", Address: NewAddress(firstPort + index)))
            .ToList();
        Sidecars = _options.ThroughDapr ? await Sidecars.StartAsync(_folder.Path, _options.ApiTokenVariables) : null;
        _arguments =
        [
            .. DiscoveryArguments(nodes),
            $"--Dynamo:Storage={_options.Storage}",
            .. _options.UsesProductTimeouts ? [] : LongTimeouts.ToArguments(LongTimeouts.NodeSettings),
            .. _options.MoreArguments,
        ];
        _nodes.AddRange(nodes.Select(node => NewNode(node.Id, node.Address, node.Address.Port + _options.Nodes)));
    }

    private IEnumerable<string> DiscoveryArguments(IEnumerable<(string Id, Uri Address)> nodes)
    {
        if (Sidecars is not null)
        {
            return ["--Dynamo:Transport=Dapr", "--Dynamo:Discovery=Consul", $"--Dynamo:ConsulAddress={Sidecars.Consul.Address}"];
        }

        return _options.Consul is { } consul
            ? ["--Dynamo:Discovery=Consul", $"--Dynamo:ConsulAddress={consul.Address}"]
            : nodes.Select((node, index) => $"--Dynamo:Seeds:{index}={node.Id}={node.Address.GetLeftPart(UriPartial.Authority)}");
    }

    private NodeProcess NewNode(string id, Uri address, int peerPort, params string[] moreArguments)
    {
        var sidecar = Sidecars?.Of(id, new UriBuilder(address) { Port = peerPort }.Uri, "h2c");
        string[] arguments = [.. _arguments, .. moreArguments];
        return new(id, address, sidecar is null ? 0 : peerPort, _folder.Path, arguments, Http, sidecar, _options.ApiTokenVariables)
        {
            Program = _options.Program,
            Launcher = _options.Launcher,
        };
    }
}
