using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Documentation;
using Xunit;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>Checks Dapr settings that, if wrong, would cause no error at startup.</summary>
public class DaprRunTests
{
    /// <summary>
    /// The scheduler and placement addresses must be a single space to disable those services: the Dapr CLI replaces an empty address with
    /// its default, and only then trims it.
    /// </summary>
    [Theory]
    [InlineData("dapr/dapr.yaml")]
    [InlineData("dapr/dapr.consul.yaml")]
    public void Run_file_disables_scheduler_and_placement(string path)
    {
        var run = YamlFile.Read(path);

        Assert.Equal((" ", " "), (run["common.schedulerHostAddress"], run["common.placementHostAddress"]));
    }

    [Fact]
    public void Documented_dapr_run_commands_disable_the_scheduler_and_placement_services()
    {
        var commands = MarkdownPage.At("src/docs/dapr.md").Text.Replace("\\\n", "", StringComparison.Ordinal).Split('\n')
            .Where(line => line.StartsWith("dapr run --app-id", StringComparison.Ordinal))
            .ToList();

        Assert.NotEmpty(commands);
        Assert.All(commands, command =>
        {
            Assert.Contains("--scheduler-host-address \" \"", command, StringComparison.Ordinal);
            Assert.Contains("--placement-host-address \" \"", command, StringComparison.Ordinal);
        });
    }

    /// <summary>
    /// Dapr's access rules must allow the key API and <c>GET /nodes</c>. Without the latter, the client cannot fail over to nodes that it
    /// was not configured with.
    /// </summary>
    [Fact]
    public void Access_rules_allow_an_application_exactly_the_routes_of_the_client()
    {
        var policy = Assert.Single(
            YamlFile.Read("dapr/config.yaml").Items("spec.accessControl.policies"), policy => policy["defaultAction"] != "allow");
        var allowed = policy.Where(pair => pair.Key.Contains(".httpVerb[", StringComparison.Ordinal))
            .Select(pair => (Verb: pair.Value, Operation: pair.Key.Split('.')[0]))
            .Where(rule => policy[$"{rule.Operation}.action"] == "allow")
            .Select(rule => $"{rule.Verb} {policy[$"{rule.Operation}.name"]}");

        // Expect no separate rule for /v1, the route of listings, batches and watches, because in Dapr /v1/** also matches it.
        string[] verbs = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];
        Assert.Equal([.. verbs.Select(verb => $"{verb} {KeyApi.Path}/**"), $"GET {KeyApi.NodesPath}"], allowed);
    }
}
