using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node.Access;

/// <summary>A node with named clients, and its portal. The clients differ in their rights to the keys under <c>in/</c>.</summary>
public sealed class ScopedCluster : IAsyncLifetime
{
    internal const string ApiToken = "secret-of-api";
    internal const string ClusterToken = "secret-of-cluster";
    internal const string MetricsToken = "secret-of-metrics";

    private readonly List<HttpClient> _clients = [];
    private TestPortal _portal = null!;

    internal TestNode Node { get; private set; } = null!;

    internal Uri PortalAddress => _portal.Address;

    internal string Log => $"{Node.Output(1000)}\n{_portal.Output(1000)}";

    public async ValueTask InitializeAsync()
    {
        Node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:ApiToken"] = ApiToken,
            ["Dynamo:ClusterToken"] = ClusterToken,
            ["Dynamo:MetricsToken"] = MetricsToken,
            ["Dynamo:Clients:writer:Tokens:0"] = TokenOf("writer"),
            ["Dynamo:Clients:writer:Write:0"] = "in/",
            ["Dynamo:Clients:reader:Tokens:0"] = TokenOf("reader"),
            ["Dynamo:Clients:reader:Read:0"] = "in/",
            ["Dynamo:Clients:reader:Write:0"] = "out/",
            ["Dynamo:Clients:stranger:Tokens:0"] = TokenOf("stranger"),
            ["Dynamo:Clients:stranger:Write:0"] = "in/deeper/",
            ["Dynamo:Clients:stranger:Write:1"] = "IN/",
            ["Dynamo:Clients:everything:Tokens:0"] = TokenOf("everything"),
            ["Dynamo:Clients:everything:Write:0"] = "*",
        });
        await Node.WaitUntilReadyAsync();
        _portal = await TestPortal.StartAsync(
        [
            $"--Portal:Nodes:0={Node.Address}", $"--Portal:ApiToken={ApiToken}", $"--Portal:ClusterToken={ClusterToken}",
            $"--Portal:Token={TokenOf("operator")}",
        ]);
        await _portal.WaitUntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await _portal.DisposeAsync();
        await Node.DisposeAsync();
    }

    internal static string TokenOf(string name) => $"secret-of-{name}";

    /// <summary>Returns an HTTP client with the token of the given name, or with none.</summary>
    internal HttpClient As(string? name, bool isThroughPortal = false)
    {
        var http = new HttpClient { BaseAddress = isThroughPortal ? PortalAddress : Node.Address, Timeout = TestTimeout.Max };
        http.DefaultRequestHeaders.Authorization = name is null ? null : new("Bearer", TokenOf(name));
        _clients.Add(http);
        return http;
    }
}

[CollectionDefinition(Name)]
public sealed class ScopedClusterCollection : ICollectionFixture<ScopedCluster>
{
    public const string Name = "Scoped cluster";
}
