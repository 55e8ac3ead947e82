using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Checks that a node on a non-loopback address starts only if it has tokens or anonymous access is explicitly allowed.</summary>
public sealed class AnonymousAccessTests
{
    private const string WildcardUrl = "http://0.0.0.0:0";

    [Theory]
    [InlineData("urls", WildcardUrl, "", "", "Dynamo:ClusterToken and Dynamo:ApiToken")]
    [InlineData("urls", "http://127.0.0.1:0;http://node.example:0", "", "", "Dynamo:ClusterToken and Dynamo:ApiToken")]
    [InlineData("http_ports", "0", "", "", "Dynamo:ClusterToken and Dynamo:ApiToken")]
    [InlineData("Kestrel:Endpoints:Http:Url", WildcardUrl, "", "", "Dynamo:ClusterToken and Dynamo:ApiToken")]
    [InlineData("urls", WildcardUrl, "a", "", "Dynamo:ApiToken")]
    [InlineData("urls", WildcardUrl, "", "b", "Dynamo:ClusterToken")]
    [Trait("Tier", "Second")]
    public async Task Node_on_a_public_address_fails_to_start_if_a_token_is_not_configured(
        string name, string address, string clusterToken, string apiToken, string missing)
    {
        await using var node = Build(name, address, clusterToken, apiToken);

        var error = await Assert.ThrowsAsync<StartupFailureException>(node.StartAsync);

        Assert.Contains($"Set {missing}, or", error.Message, StringComparison.Ordinal);
        Assert.Equal(StartupFailure.ExitCodeBadOptions, error.ExitCode);
    }

    [Fact]
    public async Task Node_on_a_public_address_starts_with_both_tokens()
    {
        await using var node = Build("urls", WildcardUrl, "a", "b");
        await node.StartAsync();
        Assert.DoesNotContain("Anyone who", node.Output(1000), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_that_allows_anonymous_access_logs_a_warning()
    {
        await using var node = Build("urls", WildcardUrl, "", "", ("Dynamo:AllowAnonymous", "true"));
        await node.StartAsync();
        Assert.Contains($"Anyone who can reach {WildcardUrl}", node.Output(1000), StringComparison.Ordinal);
    }

    private static TestNode Build(
        string name, string address, string clusterToken, string apiToken, params (string Name, string Value)[] more)
    {
        var settings = new Dictionary<string, string?>
        {
            ["urls"] = null,
            [name] = address,
            ["Dynamo:ClusterToken"] = clusterToken,
            ["Dynamo:ApiToken"] = apiToken,
        };
        foreach (var (setting, value) in more)
        {
            settings[setting] = value;
        }

        return TestNode.Build(settings);
    }
}
