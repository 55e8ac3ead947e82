using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>
/// Tests <see cref="DaprDynamoClientOptions.ConfiguredNodesOnly"/>, which keeps the client from sending requests to nodes that it was not
/// configured with.
/// </summary>
public sealed class ConfiguredNodesTests
{
    [Theory]
    [InlineData("http://n1 http://n3")]
    [InlineData("n1 n3")]
    public async Task Client_contacts_only_configured_nodes_when_ConfiguredNodesOnly_is_set(string configured)
    {
        var nodes = new ScriptedNodes();
        var client = new DaprDynamoClient(new HttpClient(nodes), new() { Nodes = configured.Split(' '), ConfiguredNodesOnly = true });

        // Read until a read goes to n3. That shows that the client has discovered the ring, in which the key's replicas are n2 and n3.
        await Poll.UntilAsync(
            async () =>
            {
                await client.GetAsync<int>("cart");
                return nodes.Sent[^1] == "n3 GET";
            },
            () => $"Reads go to {nodes.Sent[^1]}.");
        nodes.Dead["n3"] = true;
        await client.CreateAsync("cart", 1);

        Assert.Equal("n1 POST", nodes.Sent[^1]);
        Assert.DoesNotContain("n2", nodes.DiscoveryRequests);
        Assert.DoesNotContain("n2 GET", nodes.Sent);
    }

    [Theory]
    [InlineData("http://localhost:5081", "http://node-2/", false)]
    [InlineData("http://localhost:5081", "http://node-2:5081/", true)]
    [InlineData("http://node-1", "http://node-2/", true)]
    public void Client_without_a_sidecar_does_not_use_an_app_ID_as_a_host(string configured, string advertised, bool isUsed) =>
        Assert.Equal(isUsed, new DaprDynamoClientOptions { Nodes = [configured] }.ResolveMemberAddress("node-2", advertised) is not null);

    [Theory]
    [InlineData(null, false)]
    [InlineData("true", true)]
    [InlineData("False", false)]
    public void ConfiguredNodesOnly_is_read_from_configuration_and_defaults_to_false(string? setting, bool expected) =>
        Assert.Equal(expected, OptionsWith(setting).ConfiguredNodesOnly);

    [Fact]
    public void Invalid_setting_is_rejected() => Assert.Contains(
        "ConfiguredNodesOnly' is 'yes'",
        Assert.Throws<InvalidOperationException>(() => OptionsWith("yes")).Message,
        StringComparison.Ordinal);

    private static DaprDynamoClientOptions OptionsWith(string? setting)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ConnectionStrings:store"] = "http://n1",
            ["Aspire:DaprDynamo:Client:ConfiguredNodesOnly"] = setting,
        });
        builder.AddDaprDynamoClient("store");
        using var provider = builder.Services.BuildServiceProvider();
        return provider.GetRequiredService<IOptions<DaprDynamoClientOptions>>().Value;
    }
}
