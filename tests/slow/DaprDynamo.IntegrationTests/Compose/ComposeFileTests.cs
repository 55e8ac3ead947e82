using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Compose;

/// <summary>Checks the Compose files and their credentials without starting any service.</summary>
public sealed partial class ComposeFileTests
{
    private static readonly string[] FirstHostOnly = ["SEQ_ACCEPT_EULA", "PORTAL_TOKEN", "SEQ_ADMIN_PASSWORD", "GRAFANA_ADMIN_PASSWORD"];

    [Fact]
    public async Task First_host_runs_the_portal_and_Seq_in_addition_to_the_common_services()
    {
        using var folder = await ComposeFolder.CreateAsync();
        var first = (await folder.RenderAsync(1))["services"]!.AsObject();
        var further = (await folder.RenderAsync(2))["services"]!.AsObject();
        var version = XDocument.Load(Path.Combine(Programs.RepositoryRoot, "Directory.Build.props")).Descendants("Version").Single().Value;

        Assert.Equal(["consul", "node", "sentry", "sidecar"], further.Select(service => service.Key));
        Assert.Equal(
            ["consul", "node", "portal", "portal-sidecar", "sentry", "seq", "sidecar"],
            first.Where(service => service.Value!["profiles"] is null).Select(service => service.Key));
        Assert.Equal($"daprdynamo-node:{version}", (string?)first["node"]!["image"]);
        Assert.Equal($"daprdynamo-portal:{version}", (string?)first["portal"]!["image"]);

        // Check the security settings of Seq and Grafana here, because no test runs these two services.
        Assert.Equal("true", (string?)first["seq"]!["environment"]!["SEQ_FIRSTRUN_REQUIREAUTHENTICATIONFORHTTPINGESTION"]);
        Assert.Equal("false", (string?)first["grafana"]!["environment"]!["GF_METRICS_ENABLED"]);
        Assert.All(
            first.SelectMany(service => service.Value!["volumes"]!.AsArray()).Where(volume => (string?)volume!["type"] == "bind"),
            volume => Assert.True(Path.Exists((string?)volume!["source"]), volume.ToJsonString()));

        // Check that no service with a read-only file system uses Compose "configs", which Compose must copy into the container.
        // "docker-compose config" accepts that combination, but "docker-compose up" fails.
        Assert.DoesNotContain(first, service => (bool?)service.Value!["read_only"] == true && service.Value["configs"] is not null);
        Assert.NotNull(first["seq"]!["mem_limit"]);
    }

    // Check the security settings statically. ComposeClusterTests would not notice their absence in CI, which runs neither Sentry nor
    // Prometheus and has no mTLS.
    [Fact]
    [Trait("Tier", "Release")]
    public async Task Compose_infrastructure_services_require_mutual_TLS_or_listen_on_loopback()
    {
        using var folder = await ComposeFolder.CreateAsync();
        var project = await folder.RenderAsync(1);
        var consul = ((string)project["configs"]!["consul"]!["content"]!).Split('\n');

        AssertOption("sidecar", "--enable-mtls");
        AssertOption("portal-sidecar", "--enable-mtls");
        AssertOption("sentry", "--listen-address 127.0.0.1");
        AssertOption("prometheus", "--web.listen-address=127.0.0.1:9090");
        Assert.Contains("verify_incoming_rpc = true", consul);
        Assert.Contains("verify_outgoing = true", consul);
        Assert.Contains("verify_server_hostname = true", consul);

        void AssertOption(string service, string option)
        {
            var words = project["services"]![service]!["command"]!.AsArray().GetValues<string>();
            Assert.Contains($" {option} ", $"{string.Join(' ', words)} ", StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(ComposeFolder.FirstHost)]
    [InlineData(ComposeFolder.FurtherHost)]
    [Trait("Tier", "Release")]
    public async Task Missing_environment_variable_fails_Compose_with_an_error_that_names_it(string file)
    {
        using var folder = await ComposeFolder.CreateAsync();
        var example = Variable().Matches(await File.ReadAllTextAsync(Path.Combine(folder.Location, ".env.example")));
        var required = example.Select(line => line.Groups["name"].Value)
            .Except(["SEQ_API_KEY", "NODE_IMAGE", .. file == ComposeFolder.FurtherHost ? FirstHostOnly : []])
            .ToList();

        Assert.All(example, line => Assert.Empty(line.Groups["value"].Value));
        Assert.Contains("CLUSTER_TOKEN", required);
        foreach (var name in required)
        {
            var variables = ComposeFolder.VariablesOf(1);
            variables[name] = "";
            var (exitCode, output) = await folder.ConfigAsync(file, variables);

            Assert.NotEqual(0, exitCode);
            Assert.Contains($"required variable {name} is missing a value: ", output, StringComparison.Ordinal);
        }
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    [Trait("Tier", "Release")]
    public async Task Generated_credentials_are_distinct_owner_only_and_never_overwritten()
    {
        using var folder = await ComposeFolder.CreateAsync();
        var file = Path.Combine(folder.Location, ".env");
        var created = await File.ReadAllTextAsync(file);
        var secrets = Variable().Matches(created).Select(line => line.Groups["value"].Value).Where(value => value.Length >= 32).ToList();

        var (exitCode, output) = await folder.CreateCredentialsAsync();

        Assert.Equal(8, secrets.Distinct().Count());
        Assert.Contains("\nSEQ_ACCEPT_EULA=\n", created, StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute,
            File.GetUnixFileMode(Path.Combine(folder.Location, "credentials")));
        Assert.Equal(1, exitCode);
        Assert.Contains(".env already exists", output, StringComparison.Ordinal);
        Assert.Equal(created, await File.ReadAllTextAsync(file));
    }

    [GeneratedRegex(@"^(?<name>[A-Z]+(_[A-Z]+)+)=(?<value>.*)$", RegexOptions.Multiline)]
    private static partial Regex Variable();
}
