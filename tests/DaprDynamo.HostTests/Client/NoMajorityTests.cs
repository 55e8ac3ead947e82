using System.Xml.Linq;
using DaprDynamo.Client;
using DaprDynamo.Client.Caching;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Tests which client operations work when two of a key's three replicas are down.</summary>
public sealed class NoMajorityTests(NoMajorityTests.OneOfThreeNodes cluster) : IClassFixture<NoMajorityTests.OneOfThreeNodes>
{
    [Fact]
    public async Task Atomic_update_without_a_majority_throws_an_error_that_suggests_MergeAsync()
    {
        var failure = await Assert.ThrowsAsync<DaprDynamoOverloadedException>(
            () => cluster.Client().UpdateAsync<int>("counter", _ => 1, quorum: 1));

        Assert.Equal((ProblemTypes.NoMajority, OperationOutcome.NotApplied), (failure.ProblemType, failure.Outcome));
        Assert.Contains("MergeAsync", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Merges_succeed_without_a_majority()
    {
        await cluster.Client().MergeAsync<string[]>("cart", _ => ["milk"], quorum: 1);

        var cart = await cluster.Client().MergeAsync<string[]>("cart", carts => [.. carts[0], "tea"], quorum: 1);

        Assert.Equal(["milk", "tea"], cart.Value);
    }

    [Fact]
    public void Data_protection_keys_are_read_with_a_warning_when_no_majority_is_available()
    {
        var logger = new FakeLogger<DaprDynamoClient>();

        var keys = new KeyRingRepository(cluster.Client(logger: logger), OneOfThreeNodes.KeyRing).GetAllElements();

        Assert.Equal("<key />", Assert.Single(keys).ToString());
        Assert.Contains("could not be read from a majority", Assert.Single(logger.Warnings()), StringComparison.Ordinal);
    }

    [Fact]
    public void Reading_absent_data_protection_keys_throws_without_a_majority()
    {
        var keys = new KeyRingRepository(cluster.Client(), "other-keys");

        Assert.Equal(ProblemTypes.NoMajority, Assert.ThrowsAny<DaprDynamoException>(keys.GetAllElements).ProblemType);
    }

    [Fact]
    public void Adding_a_data_protection_key_throws_without_a_majority()
    {
        var keys = new KeyRingRepository(cluster.Client(), OneOfThreeNodes.KeyRing);

        Assert.ThrowsAny<DaprDynamoException>(() => keys.StoreElement(new XElement("another"), "name"));
    }

    [Theory]
    [InlineData("GET", "/v1/a", null)]
    [InlineData("GET", "/v1/a?ttl=60", null)]
    [InlineData("GET", "/v1/a?consistency=strong", null)]
    [InlineData("GET", "/v1/a?consistency=strong&quorum=1", null)]
    [InlineData("POST", "/v1/a", """{"value":1}""")]
    [InlineData("PUT", "/v1/a?overwrite=true", """{"value":1}""")]
    [InlineData("DELETE", "/v1/a", null)]
    [InlineData("POST", "/v1", """{"atomic":true,"operations":[{"put":"a","value":1},{"put":"b","value":2}]}""")]
    [InlineData("POST", "/v1", """{"atomic":true,"operations":[{"get":"a"},{"get":"b"}]}""")]
    public async Task Problem_counts_the_running_replica(string method, string path, string? body)
    {
        using var request = new HttpRequestMessage(new(method), path);
        request.Content = body is null ? null : new StringContent(body, encoding: null, "application/json");

        using var response = await cluster.Http.SendAsync(request);

        var problem = (await response.Content.ReadFromJsonAsync<ProblemResponse>())!;
        Assert.Equal((1, 0, 2, 3), (problem.Answered, problem.StandIns, problem.Needed, problem.Replicas));
        Assert.StartsWith("1 of 3 ", problem.Detail, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Problem_of_a_transaction_counts_the_replicas_of_the_key_without_a_majority()
    {
        await using var four = await TestCluster.StartAsync(4);
        await OneOfThreeNodes.StopTwoNodesAsync(four);
        var view = four[1].Host.Services.GetRequiredService<RunningNode>().Membership.Current;
        var keys = Enumerable.Range(0, 100).Select(number => $"key-{number}")
            .ToLookup(key => view.PreferenceListOf(Key.FromText(key)).ReplicaIds.Count(nodeId => nodeId is "node-1" or "node-4"));
        var operations = new[] { new { get = keys[2].First() }, new { get = keys[1].First() } };

        using var response = await four[1].Http.PostAsJsonAsync("/v1", new { atomic = true, operations });

        var problem = (await response.Content.ReadFromJsonAsync<ProblemResponse>())!;
        Assert.Equal((1, 2, 3), (problem.Answered, problem.Needed, problem.Replicas));
    }

    /// <summary>
    /// A cluster of three nodes, two of which were stopped after all three had stored an ASP.NET Core data protection key ring.
    /// </summary>
    public sealed class OneOfThreeNodes : IAsyncLifetime
    {
        internal const string KeyRing = "keys";

        private TestCluster? _cluster;

        internal HttpClient Http => _cluster![1].Http;

        public async ValueTask InitializeAsync()
        {
            _cluster = await TestCluster.StartAsync(3);
            await Client().CreateAsync<string[]>(KeyRing, ["<key />"], quorum: 3);
            await StopTwoNodesAsync(_cluster);
        }

        internal static async Task StopTwoNodesAsync(TestCluster nodes)
        {
            await nodes.StopAsync("node-2");
            await nodes.StopAsync("node-3");

            // Wait until the remaining node has detected that its peers are down. Before that, a conditional write may end with an unknown
            // outcome instead of being rejected.
            await Poll.UntilAsync(
                async () => (await nodes[1].Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!.Members
                    .All(static member => (member.Health != MemberHealth.Up) == (member.NodeId is "node-2" or "node-3")),
                () => "The node does not notice that its peers have stopped.");
        }

        public async ValueTask DisposeAsync() => await _cluster!.DisposeAsync();

        internal DaprDynamoClient Client(FakeLogger? logger = null) =>
            new(_cluster!.Http, LongTimeouts.Client with { BaseAddress = _cluster[1].Address }, time: null, logger);
    }
}
