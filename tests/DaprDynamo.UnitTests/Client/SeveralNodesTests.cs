using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Routing and failover of a client that knows several nodes.</summary>
public sealed class SeveralNodesTests
{
    [Fact]
    public async Task Requests_go_to_a_replica_of_the_key()
    {
        var nodes = new ScriptedNodes();
        var client = Client(nodes, "http://n1");

        await ReadUntilRoutedAsync(client, nodes, "n2 GET");
        await client.CreateAsync("cart", 1);

        Assert.Equal("n2 POST", nodes.Sent[^1]);
    }

    [Fact]
    public async Task Dead_node_is_avoided_until_it_responds_again()
    {
        var nodes = new ScriptedNodes();
        var client = Client(nodes, "http://n1");
        await ReadUntilRoutedAsync(client, nodes, "n2 GET");

        nodes.Dead["n2"] = true;
        await client.CreateAsync("cart", 1);
        Assert.Equal("n3 POST", nodes.Sent[^1]);

        nodes.Dead.Clear();
        await ReadUntilRoutedAsync(client, nodes, "n2 GET");
    }

    [Fact]
    public async Task Unconditional_write_with_a_lost_response_is_not_repeated()
    {
        var nodes = new ScriptedNodes { Responses = { ["n1"] = ScriptedNodes.LoseResponse }, SupportsDiscovery = false };

        var error = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => Client(nodes, "http://n1", "http://n2").CreateAsync("cart", 1));

        Assert.False(error.WasNeverSent);
        Assert.Equal(["n1 POST"], nodes.Sent);
    }

    [Fact]
    public async Task Reads_and_conditional_writes_fail_over_when_their_response_is_lost()
    {
        var nodes = new ScriptedNodes { Responses = { ["n1"] = ScriptedNodes.LoseResponse }, SupportsDiscovery = false };

        await Client(nodes, "http://n1", "http://n2").GetAsync<int>("cart");
        await Client(nodes, "http://n1", "http://n2").TryCreateAsync("cart", 1);

        Assert.Equal(["n1 GET", "n2 GET", "n1 POST", "n2 POST"], nodes.Sent);
    }

    [Fact]
    public async Task Rejected_unconditional_write_is_retried_after_Retry_After()
    {
        var refusals = 0;
        var nodes = new ScriptedNodes { SupportsDiscovery = false };
        nodes.Responses["n1"] = () =>
        {
            if (++refusals == 3)
            {
                nodes.Responses.Clear();
            }

            return ScriptedNodes.Rejection();
        };

        Assert.True((await Client(nodes, "http://n1").CreateAsync("cart", 1)).Created);

        Assert.Equal(4, nodes.Sent.Count);
    }

    [Fact]
    public async Task Unreachable_store_fails_early_and_reports_that_nothing_was_sent()
    {
        var nodes = new ScriptedNodes { Dead = { ["n1"] = true, ["n2"] = true } };

        var error = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => Client(nodes, "http://n1", "http://n2").CreateAsync("cart", 1));

        Assert.True(error.WasNeverSent);
        Assert.Contains("2 nodes (starting with http://n1) could not be reached", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Member_that_the_client_cannot_reach_gets_no_request()
    {
        // The nodes are in a private network, and only n1 has a public address.
        var nodes = new ScriptedNodes { AddressOf = static id => $"http://{id}.inside" };
        foreach (var id in (string[])["n1", "n2", "n3"])
        {
            nodes.Dead[$"{id}.inside"] = true;
        }

        var client = Client(nodes, "http://n1");
        await ReadUntilRoutedAsync(client, nodes, "n1 GET", requests: 20);

        Assert.DoesNotContain(nodes.Sent, sent => !sent.StartsWith("n1 ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Node_of_another_cluster_at_a_members_address_gets_no_request()
    {
        var nodes = new ScriptedNodes { ClusterIds = { ["n2"] = "another" } };

        await ReadUntilRoutedAsync(Client(nodes, "http://n1"), nodes, "n3 GET");

        Assert.DoesNotContain("n2 GET", nodes.Sent);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Token_sent_over_https_is_not_sent_to_members_over_http()
    {
        var nodes = new ScriptedNodes { AddressOf = static id => $"http://{id}.open" };
        var client = Client(nodes, "https://n1");

        await ReadUntilRoutedAsync(client, nodes, "n1 GET", requests: 20);

        Assert.Equal(["n1"], nodes.DiscoveryRequests.Distinct());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Client_uses_configured_nodes_when_discovery_is_unavailable()
    {
        var nodes = new ScriptedNodes { SupportsDiscovery = false };

        await ReadUntilRoutedAsync(Client(nodes, "http://n3"), nodes, "n3 GET", requests: 20);

        Assert.Equal(["n3 GET"], nodes.Sent.Distinct());
    }

    [Theory]
    [InlineData("", "neither")]
    [InlineData("localhost:5081", "neither")]
    [InlineData("ftp://n1", "neither")]
    [InlineData("node-1 http://n2", "cannot mix")]
    [InlineData(null, "Set either")]
    public void Invalid_nodes_fail_validation_with_a_message(string? names, string message)
    {
        var options = new DaprDynamoClientOptions { Nodes = names?.Split(' ') ?? [] };

        Assert.Contains(options.Validate(new(options)), problem => problem.ErrorMessage!.Contains(message, StringComparison.Ordinal));
    }

    private static DaprDynamoClient Client(ScriptedNodes nodes, params string[] names) =>
        new(new HttpClient(nodes), new DaprDynamoClientOptions { Nodes = names, BearerToken = "secret" });

    /// <summary>Repeats a read until it goes to the expected node and at least the given number of reads were sent.</summary>
    private static async Task ReadUntilRoutedAsync(DaprDynamoClient client, ScriptedNodes nodes, string expected, int requests = 1)
    {
        var count = 0;
        await Poll.UntilAsync(
            async () =>
            {
                await client.GetAsync<int>("cart");
                return ++count >= requests && nodes.Sent[^1] == expected;
            },
            () => $"Reads still go elsewhere: {nodes.Sent[^1]}");
    }
}
