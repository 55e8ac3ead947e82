using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>A host with a non-loopback address or any token starts only with all tokens, or with explicit anonymous access.</summary>
public sealed class AnonymousAccessTests
{
    private const string WildcardUrl = "http://0.0.0.0:0";

    [Theory]
    [InlineData("urls", WildcardUrl, "", "", "Dynamo:ClusterToken and Dynamo:ApiToken")]
    [InlineData("urls", "http://127.0.0.1:0;http://node.example:0", "", "", "Dynamo:ClusterToken and Dynamo:ApiToken")]
    [InlineData("http_ports", "0", "", "", "Dynamo:ClusterToken and Dynamo:ApiToken")]
    [InlineData("Kestrel:Endpoints:Http:Url", WildcardUrl, "", "", "Dynamo:ClusterToken and Dynamo:ApiToken")]
    [Trait("Tier", "CI")]
    public async Task Node_on_a_public_address_fails_to_start_if_a_token_is_not_configured(
        string name, string address, string clusterToken, string apiToken, string missing)
    {
        await using var node = Build(name, address, clusterToken, apiToken);

        var error = await Assert.ThrowsAsync<StartupFailureException>(node.StartAsync);

        Assert.Contains($"Set {missing}, or", error.Message, StringComparison.Ordinal);
        Assert.Equal(StartupFailure.ExitCodeBadOptions, error.ExitCode);
    }

    [Theory]
    [InlineData("Dynamo:ClusterToken", "Dynamo:ApiToken")]
    [InlineData("Dynamo:ApiToken", "Dynamo:ClusterToken")]
    [InlineData("Dynamo:Clients:cart:Tokens:0", "Dynamo:ClusterToken")]
    public async Task Node_with_one_kind_of_token_fails_to_start_even_on_loopback(string present, string missing)
    {
        (string, string)[] rights = present.Contains("cart", StringComparison.Ordinal) ? [("Dynamo:Clients:cart:Read:0", "*")] : [];
        await using var node = Build("urls", "http://127.0.0.1:0", "", "", [(present, "secret"), .. rights]);

        var error = await Assert.ThrowsAsync<StartupFailureException>(node.StartAsync);

        Assert.Contains(missing, error.Message, StringComparison.Ordinal);
        Assert.Equal(StartupFailure.ExitCodeBadOptions, error.ExitCode);
    }

    [Fact]
    public async Task First_token_of_a_running_node_closes_its_other_routes()
    {
        using var secrets = new SecretsFolder();
        secrets.Write(("secrets.json", "{}"));
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = secrets.Path });

        secrets.Write(("Dynamo__ApiToken", "secret"));

        await Poll.ForValueAsync(() => node.Http.CallAsync("GET /v1/key"), reply => reply.Status == 401, "The key API stays open.");
        Assert.Equal(401, (await node.Http.CallAsync("GET /admin/replica?key=a")).Status);
    }

    [Theory]
    [InlineData("--Portal:ApiToken=secret")]
    [InlineData("--Portal:ClusterToken=secret")]
    public async Task Portal_lends_a_token_to_everyone_only_if_that_is_allowed(string token)
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(() => TestPortal.StartAsync([token]));
        await using var allowed = await TestPortal.StartAsync([token, "--Portal:AllowAnonymous=true"]);

        Assert.Contains("Portal:Token", error.Message, StringComparison.Ordinal);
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
            ["Dynamo:AllowAnonymous"] = "false",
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
