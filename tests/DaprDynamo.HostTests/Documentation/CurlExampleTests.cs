using System.Net;
using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;
using Xunit.Sdk;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>Runs the curl examples of each page from top to bottom, against real nodes.</summary>
[Collection(ExampleServersCollection.Name)]
public sealed partial class CurlExampleTests(ExampleServers servers)
{
    /// <summary>The pages whose curl examples are not run here, and why.</summary>
    private static readonly Dictionary<string, string> Exempt = new(StringComparer.Ordinal)
    {
        ["src/docs/procedures.md"] = "They restart nodes. ProcedureTests runs them on node processes.",
    };

    public static TheoryData<string> Pages =>
        [.. MarkdownPage.All.Select(page => page.Path).Where(path => HasExamples(path) && !Exempt.ContainsKey(path))];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task Curl_examples_return_the_responses_shown_in_the_documentation(string path)
    {
        var commands = CommandsOf(path);
        var sendsTokens = commands.Exists(command => command.Text.Contains("Authorization:", StringComparison.Ordinal));
        await using var shell = new ExampleShell(sendsTokens ? servers.PortsWithTokens : servers.Ports);
        await servers.ClearAsync();

        await shell.RunAsync(commands);
    }

    [Fact]
    public void Every_page_exempt_from_the_curl_check_still_contains_curl_examples() =>
        Assert.All(Exempt.Keys, path => Assert.True(HasExamples(path)));

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Documented_nginx_serves_the_key_API_and_nothing_else()
    {
        const string path = "src/docs/http-api.md";
        var configuration = Assert.Single(MarkdownPage.At(path).Blocks, block => block.Language == "nginx").Code;
        await using var nginx = await NginxProcess.StartAsync(port => Address().Replace(configuration, match =>
            $"127.0.0.1:{(match.Groups[1].Value == "8080" ? port : servers.Ports[int.Parse(match.Groups[1].Value, provider: null)])}"));
        await using var shell = new ExampleShell(new Dictionary<int, int> { [5081] = nginx.Port });
        await servers.ClearAsync();

        await shell.RunAsync(
            CommandsOf(path).Where(command => !command.CallsCurl || command.Text.Contains("/v1", StringComparison.Ordinal)));

        using var admin = await servers.Cluster.Http.GetAsync($"http://127.0.0.1:{nginx.Port}/admin/members");
        Assert.Equal(HttpStatusCode.NotFound, admin.StatusCode);
    }

    [Theory]
    [InlineData("curl localhost:5081/v1/absent", "Actual: 404")]
    [InlineData("CLOCK=$(curl localhost:5081/v1/absent | sed 's/a/b/')", "Actual: 404")]
    [InlineData("curl localhost:5081/nodes\n# 201", "Actual: 200")]
    [InlineData("curl localhost:5081/nodes\n# {\"members\":...}", "Actual: 200 {")]
    [InlineData("curl -N 'localhost:5081/v1?from=invalid' -H 'Accept: text/event-stream'", "Actual: 4")]
    [InlineData("curl \"$UNDEFINED/nodes\"", "unbound variable")]
    [InlineData("jq .", "command not found")]
    public async Task Curl_example_that_fails_or_returns_an_undocumented_response_fails_the_check(string code, string expected)
    {
        await using var shell = new ExampleShell(servers.Ports);

        var failure = await Assert.ThrowsAsync<TrueException>(() => shell.RunAsync(ShellCommand.Parse(new("page.md", 1, "", "sh", code))));

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Curl_example_can_connect_only_to_ports_that_are_mapped_to_test_servers()
    {
        await using var shell = new ExampleShell(servers.Ports);
        var commands = ShellCommand.Parse(new("page.md", 1, "", "sh", $"curl {servers.Cluster[1].Address}nodes"));

        var failure = await Assert.ThrowsAsync<TrueException>(() => shell.RunAsync(commands));

        Assert.Contains("curl: (7)", failure.Message, StringComparison.Ordinal);
    }

    private static bool HasExamples(string path) => BlocksOf(path).Any(block => ShellCommand.MentionsCurl(block.Code));

    // Calls to the cart sample and to workflows need Dapr. CartRunFileTests and DaprRestoreTests send them.
    private static IEnumerable<CodeBlock> BlocksOf(string path) => MarkdownPage.At(path).Blocks.Where(block =>
        !block.Code.Contains(":5070/", StringComparison.Ordinal) && !block.Code.Contains("/v1.0/workflows/", StringComparison.Ordinal));

    private static List<ShellCommand> CommandsOf(string path) =>
    [
        .. BlocksOf(path)
            .Where(block => ShellCommand.MentionsCurl(block.Code) || (block.Language == "sh" && OnlyAssignments().IsMatch(block.Code)))
            .SelectMany(ShellCommand.Parse),
    ];

    [GeneratedRegex(@"\A([A-Z_]+=('.*'|\S+)(\n|\z))+\z")]
    private static partial Regex OnlyAssignments();

    [GeneratedRegex(@"127\.0\.0\.1:(\d+)")]
    private static partial Regex Address();
}
