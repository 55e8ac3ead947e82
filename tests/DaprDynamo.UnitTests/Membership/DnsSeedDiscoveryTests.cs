using System.Net;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;
using DaprDynamo.Transport.Discovery;
using Xunit;

namespace DaprDynamo.UnitTests.Membership;

/// <summary>Tests how DNS names in the seed list are resolved to seeds.</summary>
public class DnsSeedDiscoveryTests
{
    [Fact]
    public async Task Each_address_of_a_DNS_name_becomes_a_seed()
    {
        var found = await DiscoverAsync(["http://dynamo:5081"], "10.0.0.1", "10.0.0.2");

        Assert.Equal(["dynamo:5081 (10.0.0.1)", "dynamo:5081 (10.0.0.2)"], found.Seeds.Select(seed => seed.Name));
        Assert.Equal(["http://dynamo@10.0.0.1:5081/", "http://dynamo@10.0.0.2:5081/"], found.Seeds.Select(seed => seed.Address.ToString()));
        Assert.All(found.Seeds, seed => Assert.True(seed.MustRespondBeforeBootstrap));
        Assert.True(found.MayResolveMoreSeeds);
    }

    [Theory]
    [InlineData("node-2=http://dynamo:5081")]
    [InlineData("http://10.0.0.7:5081")]
    [InlineData("http://localhost:5082")]
    public async Task Seed_that_identifies_a_single_node_is_not_expanded_into_its_DNS_addresses(string seed)
    {
        var found = await DiscoverAsync([seed], "10.0.0.1", "10.0.0.2");

        Assert.True(Seed.TryParse(seed, out var expected));
        Assert.Equal(expected, Assert.Single(found.Seeds));
        Assert.False(found.MayResolveMoreSeeds);
    }

    [Fact]
    public async Task Name_that_does_not_resolve_remains_a_seed() => Assert.Single((await DiscoverAsync(["http://dynamo:5081"])).Seeds);

    [Fact]
    public void IPv6_addresses_are_used_only_if_a_name_has_no_IPv4_address()
    {
        string[] addresses = ["fd00::2", "10.0.0.20", "10.0.0.3", "fd00::1", "10.0.0.3"];

        Assert.Equal(["10.0.0.20", "10.0.0.3"], HostAddresses.PreferIPv4AndSort([.. addresses.Select(IPAddress.Parse)]));
        Assert.Equal(["fd00::1"], HostAddresses.PreferIPv4AndSort([IPAddress.Parse("fd00::1")]));
    }

    private static Task<DiscoveryResult> DiscoverAsync(IReadOnlyList<string> seeds, params IReadOnlyList<string> hosts) =>
        new DnsSeedDiscovery(FixedSeeds.Create(seeds, "node-1", new Uri("http://localhost:5081")), (_, _) => Task.FromResult(hosts))
            .DiscoverAsync(CancellationToken.None);
}
