using System.Text.Json.Nodes;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.Node;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Node.Access;

/// <summary>How a node reads clients and tokens at startup.</summary>
[Trait("Tier", "CI")]
public sealed class TokenSettingsTests
{
    private const string Secret = "top-secret-value";

    [Theory]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Read":[""]}}}}""", "Dynamo:Clients:a:Read': a prefix is empty")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Write":[null]}}}}""", "Dynamo:Clients:a:Write': a prefix is empty")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Write":["cart/*"]}}}}""", "not a pattern")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Write":"cart/"}}}}""", "'Dynamo:Clients:a:Write' is a list")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Token":["top-secret-value"]}}}}""", "did you mean 'Tokens'")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":"top-secret-value"}}}""", "'Dynamo:Clients:a' is a section")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{}}}}""", "'Dynamo:Clients:a' is empty")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a b":{"Read":["*"]}}}}""", "a client's name")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Tokens":["top-secret-value"]},"b":{"Tokens":["top-secret-value"]}}}}""", "differ")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Tokens":["the-cluster-token"]}}}}""", "must differ")]
    [InlineData("a.json", """{"Clients":{"a":{"Read":["*"]}}}""", "outside the sections")]
    [InlineData("a.json", """{"Dynamo":{"Client":{"a":{"Read":["*"]}}}}""", "did you mean 'Clients'")]
    [InlineData("Dynamo__Clients.json", """{"Dynamo":{"Clients":{"a":{"Tokens":["top-secret-value"] "Read":[]}}}}""", "not valid JSON")]
    [InlineData("Dynamo__Clients__a.json", "", "not valid JSON")]
    [InlineData("Dynamo__Clients__a.json", """{"Tokens":["top-secret-value"],"Write":["a/"]}""", "outside the sections")]
    [InlineData("Dynamo__Clients__a.json", """{"Dynamo":{"Client":{"a":{"Token":"top-secret-value"}}}}""", "did you mean 'Clients'")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Tokens":["top-secret-value"],"Write":{"cart/":"*"}}}}}""", "where a name belongs")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"top-secret-value-of-the-client":["cart/"]}}}}""", "where a name belongs")]
    [InlineData("a.json", """{"Dynamo":{"Clients":"a"}}""", "to a single value")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Tokens":["top-secret-value"],"Tokens__0":"other"}}}}""", "twice")]
    [InlineData("a.json", """{"Dynamo":{"Cleints":{"a":{"Tokens":["top-secret-value"],"Read":["refreshToken/"]}}}}""", "'Clients'")]
    [InlineData("Dynamo__Clients__a__Tokens__0", " ", "the value is blank")]
    [InlineData("Dynamo__Clients__a__Tokens__0.copy", Secret, "named after a setting")]
    [InlineData("a.jsn", Secret, "named after a setting")]
    public async Task Invalid_client_gains_nothing_and_is_a_problem_of_a_node_that_starts(string name, string content, string expected)
    {
        using var secrets = new SecretsFolder((name, content), ("Dynamo__ClusterToken", "the-cluster-token"), ("README", "Ask first."));
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = secrets.Path });
        using var admin = new HttpClient { BaseAddress = node.Address, Timeout = TestTimeout.Max };
        admin.DefaultRequestHeaders.Authorization = new("Bearer", "the-cluster-token");

        await Poll.ForValueAsync(
            () => admin.GetStringAsync("/admin/stats"),
            text => text.Contains(ClusterProblemKinds.SecretsInvalid, StringComparison.Ordinal),
            "The problem is not listed.");

        var stats = await admin.CallAsync("GET /admin/stats");
        var problem = stats.Json["problems"]!.AsArray().Single(each => (string)each!["kind"]! == ClusterProblemKinds.SecretsInvalid)!;
        Assert.Contains(expected, (string)problem["detail"]!, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, stats.Text + node.Output(100), StringComparison.Ordinal);
        Assert.Equal(401, (await node.Http.CallAsync("GET /v1/cart/1")).Status);
        Assert.Equal(401, (await node.Http.CallAsync("GET /v1/cart/1", body: null, $"Authorization: Bearer {Secret}")).Status);
    }

    [Theory]
    [InlineData("a.json", "{\n\"Dynamo\":{\"ApiToken\":top-secret-value}}", "not valid JSON, see line 2")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Read":["*"]}} 'ClusterToken':'top-secret-value'}}""", "not valid JSON")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Read":["*"]}} "Replicas":5}}""", "not valid JSON")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Tokens":["top-secret-value"]}},""", "Dynamo__Clients__NAME.json")]
    [InlineData("a.json", "", "Dynamo__Clients__NAME.json")]
    [InlineData("Dynamo__Clients.json", """{"Dynamo":{"ClusterToken":"top-secret-value","Client":{}}}""", "did you mean 'Clients'")]
    [InlineData("a.json", """{"Dynamo":{"ApiTokn":"top-secret-value"}}""", "did you mean 'ApiToken'")]
    [InlineData("a.json", """{"Dynamo":{"ApiToken":"top-secret-value"},"Dynamo__ApiToken":"other"}""", "twice")]
    [InlineData("Dynamo__AcceptedApiTokens__0", Secret, "no effect without ApiToken")]
    [InlineData("Dynamo__ApiToken", "", "exactly one line")]
    [InlineData("Dynamo__ApiToken", "first\nsecond", "exactly one line")]
    [InlineData("Dynamo__ClusterToken.txt", Secret, "named after a setting")]
    [InlineData("api-token", Secret, "named after a setting")]
    public async Task Invalid_setting_of_the_node_fails_the_start_without_quoting_a_token(string name, string content, string expected)
    {
        using var secrets = new SecretsFolder((name, content));
        using var error = new StringWriter();

        var exitCode = await HostRunner.RunAsync(
            () => NodeHost.Build([$"--Dynamo:SecretsPath={secrets.Path}", "--Dynamo:Storage=Memory", "--urls=http://127.0.0.1:0"]),
            NodeStartupFailure.Recognize,
            error).WithTimeoutAsync();

        Assert.Equal(StartupFailure.ExitCodeBadOptions, exitCode);
        Assert.Contains(expected, error.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Folder_in_place_of_a_token_stops_the_start()
    {
        using var secrets = new SecretsFolder();
        Directory.CreateDirectory(Path.Combine(secrets.Path, "Dynamo__ClusterToken"));

        var exitCode = await HostRunner.RunAsync(
            () => NodeHost.Build([$"--Dynamo:SecretsPath={secrets.Path}", "--Dynamo:Storage=Memory", "--urls=http://127.0.0.1:0"]),
            NodeStartupFailure.Recognize,
            TextWriter.Null).WithTimeoutAsync();

        Assert.Equal(StartupFailure.ExitCodeBadOptions, exitCode);
    }

    [Fact]
    public async Task Valid_file_may_hold_any_setting_whatever_its_name()
    {
        using var secrets = new SecretsFolder(
            ("Dynamo__Clients__a.json", """{"Dynamo":{"ApiToken":"api","Clients":{"b":{"Tokens":["b"],"Read":["*"]}}}}"""),
            ("Dynamo__ClusterToken", "cluster"));
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = secrets.Path });
        await node.WaitUntilReadyAsync();

        Assert.Equal(404, (await node.Http.CallAsync("GET /v1/key", body: null, "Authorization: Bearer api")).Status);
        Assert.Equal(404, (await node.Http.CallAsync("GET /v1/key", body: null, "Authorization: Bearer b")).Status);
    }

    [Fact]
    public async Task Files_replace_lists_of_other_sources_and_backup_copies_are_skipped()
    {
        using var secrets = new SecretsFolder(
            ("a.json", """{"Dynamo":{"Clients":{"a":{"Read":["a/"]},"b":{"Tokens":[]}}}}"""),
            ("Dynamo__Clients__a__Tokens__0", "file"), ("Dynamo__Clients__a__Tokens__0.bak", "backup"), ("a.json~", "{"));
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:SecretsPath"] = secrets.Path,
            ["Dynamo:Clients:a:Tokens:1"] = "second",
            ["Dynamo:Clients:a:Read:1"] = "b/",
            ["Dynamo:Clients:b:Tokens:0"] = "emptied",
            ["Dynamo:Clients:c:Tokens:0"] = "untouched",
        });
        await node.WaitUntilReadyAsync();

        string[] tokens = ["file", "backup", "second", "emptied", "untouched"];
        var replies = await Task.WhenAll(
            tokens.Select(token => node.Http.CallAsync("GET /v1/b/1", null, $"Authorization: Bearer {token}")));

        Assert.Equal([403, 401, 401, 401, 403], replies.Select(reply => reply.Status));
    }

    [Fact]
    public async Task Skipped_file_or_copy_revives_nothing_and_disables_no_other_client()
    {
        using var secrets = new SecretsFolder(
            ("Dynamo__Clients__a.json", ""),
            ("d.json", """{"Dynamo":{"Cleints":{"d":{"Tokens":["new"],"Write":["d/"]}}}}"""),
            ("b-copy.json", """{"Dynamo":{"Clients":{"b":{"Tokens":["copy"],"Write":["*"]}}}}"""),
            ("Dynamo__Clients__b.json", """{"Dynamo":{"Clients":{"b":{"Tokens":["original"],"Write":["b/"]}}}}"""));
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:SecretsPath"] = secrets.Path,
            ["Dynamo:Clients:a:Tokens:0"] = "old",
            ["Dynamo:Clients:a:Write:0"] = "*",
            ["Dynamo:Clients:d:Tokens:0"] = "older",
            ["Dynamo:Clients:c:Tokens:0"] = "untouched",
        });
        await node.WaitUntilReadyAsync();

        string[] tokens = ["old", "older", "new", "copy", "original", "untouched"];
        var replies = await Task.WhenAll(
            tokens.Select(token => node.Http.CallAsync("GET /v1/b/1", null, $"Authorization: Bearer {token}")));

        Assert.Equal([401, 401, 401, 401, 401, 403], replies.Select(reply => reply.Status));
    }

    [Theory]
    [InlineData("Dynamo__Clients.json", "a.json")]
    [InlineData("Dynamo__Clients.json", "Dynamo__Clients__a.json")]
    [InlineData("teams.json", "a.json")]
    public async Task Neither_a_shared_file_nor_a_clients_own_wins_a_conflict_at_startup(string shared, string own)
    {
        using var secrets = new SecretsFolder(
            (shared, """{"Dynamo":{"Clients":{"a":{"Tokens":["shared"],"Read":["*"]},"b":{"Tokens":["other"],"Read":["*"]}}}}"""),
            (own, """{"Dynamo":{"Clients":{"a":{"Tokens":["own"],"Read":["*"]}}}}"""),
            ("c.json", """{"Dynamo":{"Clients":{"c":{"Tokens":["untouched"],"Read":["*"]}}}}"""),
            ("Dynamo__ClusterToken", "admin"));
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = secrets.Path });
        var errors = await ListErrorsAsync(node);
        await node.WaitUntilReadyAsync();

        string[] tokens = ["shared", "own", "other", "untouched"];
        var replies = await Task.WhenAll(
            tokens.Select(token => node.Http.CallAsync("GET /v1/key", null, $"Authorization: Bearer {token}")));

        Assert.Equal([401, 401, 404, 404], replies.Select(reply => reply.Status));
        Assert.Equal(2, errors.Count);
        Assert.All([shared, own], name => Assert.Contains(name, (string)errors[0]!, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""{"Dynamo":{"Clients":"a"}}""", 401)]
    [InlineData("""{"Dynamo":{"Clients":{}}}""", 404)]
    public async Task Section_of_clients_disables_the_lists_of_other_sources_only_if_it_is_invalid(string content, int expected)
    {
        using var secrets = new SecretsFolder(("teams.json", content));
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:SecretsPath"] = secrets.Path,
            ["Dynamo:Clients:a:Tokens:0"] = "old",
            ["Dynamo:Clients:a:Read:0"] = "*",
        });
        await node.WaitUntilReadyAsync();

        Assert.Equal(expected, (await node.Http.CallAsync("GET /v1/key", body: null, "Authorization: Bearer old")).Status);
    }

    [Fact]
    public async Task Unreadable_file_of_a_client_stops_neither_the_start_nor_the_other_clients()
    {
        Needs.Unix("The file is a symbolic link to nothing");
        using var secrets = new SecretsFolder(
            ("Dynamo__Clients__b.json", """{"Dynamo":{"Clients":{"b":{"Tokens":["b"],"Read":["*"]}}}}"""),
            ("Dynamo__ClusterToken", "admin"));
        File.CreateSymbolicLink(Path.Combine(secrets.Path, "Dynamo__Clients__a.json"), "missing");
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = secrets.Path });
        await node.WaitUntilReadyAsync();

        Assert.Equal(401, (await node.Http.CallAsync("GET /v1/key")).Status);
        Assert.Equal(404, (await node.Http.CallAsync("GET /v1/key", body: null, "Authorization: Bearer b")).Status);
        Assert.Single(await ListErrorsAsync(node));
    }

    [Fact]
    public async Task One_client_in_files_saved_on_Windows_turns_anonymous_access_off()
    {
        using var secrets = new SecretsFolder(
            ("Dynamo__Clients__a__Tokens__0", $"\uFEFF{Secret}\r"), ("Dynamo__Clients__a__Read__0", "in/\r"), ("Portal__Token", "other"));
        await using var node = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = secrets.Path, ["Dynamo:AllowAnonymous"] = "true" });
        await node.WaitUntilReadyAsync();

        Assert.Equal(401, (await node.Http.CallAsync("GET /v1/in/a")).Status);
        Assert.Equal(404, (await node.Http.CallAsync("GET /v1/in/a", body: null, $"Authorization: Bearer {Secret}")).Status);
        Assert.Contains(ClusterProblemKinds.AdminApiOpen, (await node.Http.CallAsync("GET /admin/stats")).Text, StringComparison.Ordinal);
    }

    private static async Task<JsonArray> ListErrorsAsync(TestNode node) =>
        (await node.Http.CallAsync("GET /admin/tokens", body: null, "Authorization: Bearer admin")).Json["errors"]!.AsArray();
}
