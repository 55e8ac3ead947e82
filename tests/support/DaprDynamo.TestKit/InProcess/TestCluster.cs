using System.Globalization;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.TestKit.InProcess;

/// <summary>A cluster of in-process storage nodes on loopback ports. Disposing of it stops the nodes and deletes their data.</summary>
public sealed class TestCluster : IAsyncDisposable
{
    private readonly InProcessNodeOptions _shared;
    private readonly SortedDictionary<string, TestNode> _nodes = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, InProcessNodeOptions> _optionsOfNodes = new(StringComparer.Ordinal);
    private readonly TempFolder _folder = new();

    private TestCluster(InProcessNodeOptions shared) => _shared = shared;

    /// <summary>The running nodes by ID.</summary>
    public IReadOnlyDictionary<string, TestNode> Nodes => _nodes;

    /// <summary>An HTTP client without a base address, for requests to any node.</summary>
    public HttpClient Http { get; } = TestHttp.Create();

    /// <summary>The node with this number.</summary>
    public TestNode this[int number] => _nodes[IdOf(number)];

    /// <summary>Starts node-1 to node-<paramref name="nodes"/> with a complete ring, and waits until they are ready.</summary>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="settings">Settings for every node, which override the defaults of <see cref="TestNode"/>.</param>
    /// <param name="configure">Adds or replaces services of every node.</param>
    public static Task<TestCluster> StartAsync(
        int nodes, IReadOnlyDictionary<string, string?>? settings = null, Action<IServiceCollection>? configure = null) =>
        CreateAsync(settings, configure, async cluster =>
        {
            await cluster.StartTogetherAsync(nodes, hasInitialRing: true);
            await cluster.WaitUntilReadyAsync();
        });

    /// <summary>
    /// Starts nodes that elect a founder and join it one by one, as they do in production, and waits until they are ready. That takes
    /// seconds, so use it only to test what a bootstrap leaves behind.
    /// </summary>
    /// <inheritdoc cref="StartAsync(int, IReadOnlyDictionary{string, string}, Action{IServiceCollection})" path="/param"/>
    public static Task<TestCluster> BootstrapAsync(
        int nodes, IReadOnlyDictionary<string, string?>? settings = null, Action<IServiceCollection>? configure = null) =>
        CreateAsync(settings, configure, async cluster =>
        {
            await cluster.StartTogetherAsync(nodes, hasInitialRing: false);
            await cluster.WaitUntilReadyAsync();
        });

    /// <summary>Starts durable nodes on the data folders in an archive, and waits until they are ready.</summary>
    /// <param name="archive">A <c>.tar.gz</c> file with one folder for each node, from node-1 on.</param>
    /// <param name="settings">Settings for every node, which override the defaults of <see cref="TestNode"/>.</param>
    public static Task<TestCluster> OpenAsync(string archive, IReadOnlyDictionary<string, string?> settings) =>
        CreateAsync(new Dictionary<string, string?>(settings) { ["Dynamo:Storage"] = "Sqlite" }, configure: null, async cluster =>
        {
            cluster._folder.Unpack(archive);
            await cluster.StartTogetherAsync(Directory.GetDirectories(cluster._folder.Path).Length, hasInitialRing: false);
            await cluster.WaitUntilReadyAsync();
        });

    /// <summary>
    /// Starts the nodes and waits only for a stable ring. Use it with a manual clock, because a node needs time to pass to become ready.
    /// </summary>
    /// <inheritdoc cref="StartAsync(int, IReadOnlyDictionary{string, string}, Action{IServiceCollection})" path="/param"/>
    public static Task<TestCluster> FormRingAsync(
        int nodes, IReadOnlyDictionary<string, string?>? settings, Action<IServiceCollection>? configure) =>
        CreateAsync(settings, configure, cluster => cluster.StartTogetherAsync(nodes, hasInitialRing: true));

    /// <summary>Starts one more node and waits until it has joined and is ready.</summary>
    /// <param name="number">The number in the node's ID.</param>
    /// <param name="settings">Settings that override those of the cluster.</param>
    public async Task<TestNode> JoinAsync(int number, IReadOnlyDictionary<string, string?>? settings = null)
    {
        var node = await AddAsync(number, settings);
        await WaitForStableRingAsync();
        await node.WaitUntilReadyAsync();
        return node;
    }

    /// <summary>Starts one more node, with the first one as its seed, and returns when it listens.</summary>
    /// <param name="number">The number in the node's ID.</param>
    /// <param name="settings">Settings that override those of the cluster.</param>
    public Task<TestNode> AddAsync(int number, IReadOnlyDictionary<string, string?>? settings = null)
    {
        // Port 0 would not work, because the node advertises the address in its settings to its peers.
        var address = AddressAt(LoopbackPorts.FindFreeRange(1));
        var seed = _optionsOfNodes.Values.First().Address;
        return StartAsync(IdOf(number), TestNode.Override(Describe(number, address, [seed]), settings));
    }

    /// <summary>Restarts a stopped node at its old address, and returns when it listens. In-memory data does not survive.</summary>
    /// <param name="withEmptyDisk">Whether to delete its data directory first.</param>
    /// <param name="settings">Settings that override its previous ones.</param>
    public Task<TestNode> RestartAsync(string nodeId, bool withEmptyDisk = false, IReadOnlyDictionary<string, string?>? settings = null)
    {
        var before = _optionsOfNodes[nodeId];
        if (withEmptyDisk && Directory.Exists(before.DataDirectory))
        {
            Directory.Delete(before.DataDirectory, recursive: true);
        }

        return StartAsync(nodeId, TestNode.Override(before, settings));
    }

    /// <summary>Stops one node, and leaves the others running.</summary>
    public async Task StopAsync(string nodeId)
    {
        if (_nodes.Remove(nodeId, out var node))
        {
            await node.DisposeAsync();
        }
    }

    /// <summary>Waits until the running nodes agree on a stable ring that contains exactly these nodes.</summary>
    public Task WaitForStableRingAsync()
    {
        var convergence = new RingConvergence([.. _nodes.Keys]);
        return Poll.UntilAsync(
            async () =>
                convergence.HasConverged(
                    await Task.WhenAll(_nodes.Values.Select(node => node.Http.GetFromJsonAsync<MembersResponse>("/admin/members")))),
            () => $"{convergence.LatestViewsDescription}\n{Output(linesOfEach: 30)}",
            progress: () => convergence.Progress);
    }

    /// <summary>Waits until a node reports that it has left the ring.</summary>
    public Task WaitUntilLeftAsync(string nodeId)
    {
        MembersResponse? view = null;
        return Poll.UntilAsync(
            async () =>
            {
                view = await _nodes[nodeId].Http.GetFromJsonAsync<MembersResponse>("/admin/members");
                return view!.Members.Single(member => member.IsSelf).State == MemberState.Left && view.ChangeWaitsFor is null;
            },
            () => $"{nodeId} does not leave, waits for '{view?.ChangeWaitsFor}'.\n{Output(linesOfEach: 30)}",
            progress: () => RingConvergence.ProgressOf(view));
    }

    /// <summary>Returns the last log lines of each node.</summary>
    public string Output(int linesOfEach) => string.Join('\n', _nodes.Values.Select(node => node.Output(linesOfEach)));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Select(node => node.DisposeAsync().AsTask()));
        Http.Dispose();
        _folder.Dispose();
    }

    private static string IdOf(int number) => string.Create(CultureInfo.InvariantCulture, $"node-{number}");

    private static string AddressAt(int port) => string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}");

    private static async Task<TestCluster> CreateAsync(
        IReadOnlyDictionary<string, string?>? settings, Action<IServiceCollection>? configure, Func<TestCluster, Task> start)
    {
        var cluster = new TestCluster(TestNode.Describe(settings, configure));
        try
        {
            await start(cluster);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static Action<IServiceCollection> PredefineRing(IEnumerable<(string NodeId, string Address)> members)
    {
        var clusterId = Core.Membership.ClusterIds.Create(IdOf(1), DateTimeOffset.UtcNow, Random.Shared.Next());
        return services => services.Decorate<MembershipOptions>(options => options with
        {
            InitialClusterId = clusterId,
            InitialMembers = InitialRing.Of(options.Settings, members.Select(one => (one.NodeId, new Uri(one.Address), options.Zone))),
        });
    }

    private Task WaitUntilReadyAsync() => Task.WhenAll(_nodes.Values.Select(node => node.WaitUntilReadyAsync()));

    private async Task StartTogetherAsync(int nodes, bool hasInitialRing)
    {
        var firstPort = LoopbackPorts.FindFreeRange(nodes);
        var numbers = Enumerable.Range(1, nodes).ToList();
        string AddressOf(int number) => AddressAt(firstPort + number - 1);
        var seeds = numbers.Select(number => $"{IdOf(number)}={AddressOf(number)}").ToList();
        var predefineRing = hasInitialRing ? PredefineRing(numbers.Select(number => (IdOf(number), AddressOf(number)))) : null;
        foreach (var number in numbers)
        {
            // Only the first start gets the ring. A node that restarts without data must find its cluster.
            var options = Describe(number, AddressOf(number), seeds);
            _optionsOfNodes[IdOf(number)] = options;
            _nodes[IdOf(number)] = TestNode.Build(options with { ConfigureServices = options.ConfigureServices + predefineRing });
        }

        await Task.WhenAll(_nodes.Values.Select(node => node.StartAsync()));
        await WaitForStableRingAsync();
    }

    private async Task<TestNode> StartAsync(string nodeId, InProcessNodeOptions options)
    {
        var node = await TestNode.StartAsync(options);
        _nodes[nodeId] = node;
        _optionsOfNodes[nodeId] = options;
        return node;
    }

    private InProcessNodeOptions Describe(int number, string address, IReadOnlyList<string> seeds) => _shared with
    {
        NodeId = IdOf(number),
        Address = address,
        DataDirectory = Path.Combine(_folder.Path, IdOf(number)),
        Seeds = seeds,
    };
}
