using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;
using Xunit;

namespace DaprDynamo.UnitTests.Membership;

public class SeedTests
{
    private static readonly Uri Own = new("http://localhost:5081");

    [Fact]
    public async Task Node_skips_itself_in_its_seed_list()
    {
        var named = FixedSeeds.Create(["node-1=http://a:1", "http://b:2", "http://localhost:5081"], "node-1", Own);

        Assert.Equal([new Seed("b:2", new Uri("http://b:2"))], (await named.DiscoverAsync(CancellationToken.None)).Seeds);
        Assert.False(named.IsStandalone);
    }

    [Fact]
    public async Task App_id_is_a_valid_seed_with_Dapr() =>
        Assert.Equal(
            [new Seed("node-2", new Uri("http://node-2"))],
            (await FixedSeeds.Create(["node-1", "node-2"], "node-1", new Uri("http://node-1")).DiscoverAsync(CancellationToken.None))
                .Seeds);

    [Theory]
    [InlineData("node-1", true)]
    [InlineData("node-2", false)]
    public async Task Node_detects_whether_it_is_the_first_seed(string nodeId, bool isFirst) =>
        Assert.Equal(
            isFirst,
            (await FixedSeeds.Create(["node-1=http://a:1", "http://b:2"], nodeId, Own)
                .DiscoverAsync(CancellationToken.None)).IsSelfFirstSeed);

    [Fact]
    public void Node_without_seeds_is_standalone() => Assert.True(FixedSeeds.Create([], "node-1", Own).IsStandalone);

    [Theory]
    [InlineData("http://a:1", true)]
    [InlineData("node-1=http://a:1", true)]
    [InlineData("node-1", false)]
    [InlineData("Node_1", true)]
    [InlineData("a:1", false)]
    [InlineData("http://a", false)]
    [InlineData("http://a:0", false)]
    [InlineData("http://a:1/path", false)]
    [InlineData("http://a:1?query", false)]
    [InlineData("http://a:1#fragment", false)]
    [InlineData("ftp://a:1", false)]
    [InlineData(null, false)]
    public void Invalid_seeds_are_rejected(string? seed, bool throughDapr) => Assert.Single(Seed.Validate([seed!], throughDapr));

    [Theory]
    [InlineData("http://a:80")]
    [InlineData("HTTPS://a.example:443/")]
    [InlineData("node-2=http://[::1]:5081")]
    public void Valid_seeds_are_accepted(string seed) => Assert.Empty(Seed.Validate([seed], throughDapr: false));

    [Theory]
    [InlineData("http://user:secret@a:1")]
    [InlineData("node-1=http://user:secret@a:1")]
    public void Seed_with_a_password_is_rejected_without_showing_it(string seed) =>
        Assert.DoesNotContain("secret", Assert.Single(Seed.Validate([seed], throughDapr: false)), StringComparison.Ordinal);

    [Fact]
    public void Duplicate_seed_is_rejected() =>
        Assert.Contains("twice", Assert.Single(Seed.Validate(["node-1", "node-1"], throughDapr: true)), StringComparison.Ordinal);
}
