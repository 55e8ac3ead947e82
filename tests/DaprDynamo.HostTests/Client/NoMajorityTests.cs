using System.Net.Http.Json;
using System.Xml.Linq;
using DaprDynamo.Client;
using DaprDynamo.Client.Caching;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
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
        Assert.Matches("MergeAsync.*UpdateMode to Merge", failure.Message);
    }

    [Fact]
    public async Task Updates_in_merge_mode_succeed_without_a_majority()
    {
        await cluster.Client().MergeAsync<string[]>("cart", _ => ["milk"], quorum: 1);

        var cart = await cluster.Client(UpdateMode.Merge).UpdateAsync<string[]>("cart", carts => [.. carts[0], "tea"], quorum: 1);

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

    /// <summary>
    /// A cluster of three nodes, two of which were stopped after all three had stored an ASP.NET Core data protection key ring.
    /// </summary>
    public sealed class OneOfThreeNodes : IAsyncLifetime
    {
        internal const string KeyRing = "keys";

        private TestCluster? _cluster;

        public async Task InitializeAsync()
        {
            _cluster = await TestCluster.StartAsync(3);
            await Client().CreateAsync<string[]>(KeyRing, ["<key />"], quorum: 3);
            await _cluster.StopAsync("node-2");
            await _cluster.StopAsync("node-3");

            // Wait until the remaining node has detected that its peers are down. Before that, a conditional write may end with an unknown
            // outcome instead of being rejected.
            await Poll.UntilAsync(
                async () => (await _cluster[1].Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!.Members
                    .All(static member => member.IsSelf || member.Health != MemberHealth.Up),
                () => "The node does not notice that its peers have stopped.");
        }

        public async Task DisposeAsync() => await _cluster!.DisposeAsync();

        internal DaprDynamoClient Client(UpdateMode mode = UpdateMode.PreferAtomic, FakeLogger? logger = null) =>
            new(_cluster!.Http, LongTimeouts.Client with { BaseAddress = _cluster[1].Address, UpdateMode = mode }, time: null, logger);
    }
}
