using System.Diagnostics;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Output;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace DaprDynamo.HostTests.Node.Access;

/// <summary>What a named client can learn and do at the edges of its prefixes.</summary>
[Collection(ScopedClusterCollection.Name)]
public sealed class ClientRightsTests(ScopedCluster cluster)
{
    private readonly string _id = ContractNodes.NewPrefix();

    [Theory]
    [InlineData("writer", "GET /v1", 403)]
    [InlineData("writer", "GET /v1?prefix=", 403)]
    [InlineData("writer", "GET /v1?prefix=in", 403)]
    [InlineData("writer", "GET /v1?prefix=in&count=true&filter=@", 403)]
    [InlineData("writer", "GET /v1?after=in/&delimiter=/", 403)]
    [InlineData("writer", "DELETE /v1?prefix=i&after=in/", 403)]
    [InlineData("writer", "GET /v1/in", 403)]
    [InlineData("writer", "GET /v1/out%2F..%2Fin%2Fa", 403)]
    [InlineData("writer", "GET /v1/b3V0L2E?encoding=base64url", 403)]
    [InlineData("writer", "GET /v1/%69n%2Fabsent", 404)]
    [InlineData("writer", "GET /v1?prefix=in%2F", 200)]
    [InlineData("reader", "GET /v1/in/absent?ttl=/seconds", 403)]
    [InlineData("everything", "GET /v1", 200)]
    public async Task Right_applies_to_the_decoded_key_or_the_whole_prefix(string client, string line, int status)
    {
        Assert.Equal(status, (await cluster.As(client).CallAsync(line)).Status);
        Assert.Equal(status, (await cluster.As(client, isThroughPortal: true).CallAsync(line)).Status);
    }

    [Theory]
    [InlineData("writer", 403)]
    [InlineData("everything", 204)]
    public async Task Only_a_client_that_may_read_all_keys_may_report_a_backup(string client, int status) =>
        Assert.Equal(status, (await cluster.As(client).CallAsync("POST /backups?ageSeconds=0")).Status);

    [Theory]
    [InlineData("GET", null, "If-None-Match: *")]
    [InlineData("POST", """{"value":2}""", "If-None-Match: *")]
    [InlineData("DELETE", null, "If-Match: \"other\"")]
    public async Task Denial_is_the_same_for_a_present_and_an_absent_key(string method, string? body, string condition)
    {
        await cluster.As("api").CallAsync($"POST /v1/in/{_id}present", """{"value":1}""");

        var present = await cluster.As("stranger").CallAsync($"{method} /v1/in/{_id}present", body, condition);
        var absent = await cluster.As("stranger").CallAsync($"{method} /v1/in/{_id}absent", body, condition);

        Assert.Equal((403, null, ProblemTypes.MissingRight), (present.Status, present.ETag, present["type"]));
        Assert.Equal(present.Text.Replace(present["traceId"], absent["traceId"], StringComparison.Ordinal), absent.Text);
    }

    [Fact]
    public async Task Denied_operation_of_a_batch_does_not_fail_the_others()
    {
        var reply = await cluster.As("reader").CallAsync(
            "POST /v1", $$"""{"operations":[{"create":"in/{{_id}}","value":1},{"create":"out/{{_id}}","value":1},{"get":"in/{{_id}}"}]}""");

        Assert.Equal([403, 201, 404], reply.Json["results"]!.AsArray().Select(result => (int)result!["status"]!));
    }

    [Fact]
    public async Task Typed_client_is_healthy_and_reports_a_denial_as_not_applied()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection(
            [new("ConnectionStrings:store", $"Endpoints={cluster.Node.Address};Token={ScopedCluster.TokenOf("reader")}")]);
        builder.Services.AddLongConnectTimeout();
        builder.AddDaprDynamoClient("store");
        using var host = builder.Build();
        var client = host.Services.GetRequiredService<DaprDynamoClient>();

        var denied = await Assert.ThrowsAsync<DaprDynamoRequestException>(() => client.TryCreateAsync($"in/{_id}", 1));

        Assert.Equal((ProblemTypes.MissingRight, OperationOutcome.NotApplied), (denied.ProblemType, denied.Outcome));
        Assert.Equal(HealthStatus.Healthy, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Health_check_of_a_named_client_needs_a_quorum()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:Clients:cart:Tokens:0"] = "cart",
            ["Dynamo:Clients:cart:Read:0"] = "cart/",
            ["Dynamo:Seeds:0"] = "node-2=http://127.0.0.1:1",
        });
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:store", $"Endpoints={node.Address};Token=cart")]);
        builder.Services.AddLongConnectTimeout();
        builder.AddDaprDynamoClient("store");
        using var host = builder.Build();

        Assert.Equal(HealthStatus.Unhealthy, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
    }

    [Theory]
    [InlineData("get", "Read")]
    [InlineData("delete", "Write")]
    public async Task Tool_exits_as_unauthorized_if_its_token_lacks_the_right(string command, string right)
    {
        using var tool = new ToolRun(("DAPRDYNAMO_API_TOKEN", ScopedCluster.TokenOf("stranger")));

        var result = await tool.RunAsync(command, "in/a", "--address", cluster.Node.Address.ToString());

        Assert.Equal(ExitCodes.Unauthorized, result.ExitCode);
        Assert.Contains($"Dynamo:Clients:stranger:{right}", result.Messages, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("list", true)]
    [InlineData("show a", true)]
    [InlineData("purge --yes", true)]
    [InlineData("list --app other", false)]
    public async Task Denied_search_for_workflows_advises_the_app_option(string command, bool isAdvised)
    {
        using var tool = new ToolRun(("DAPRDYNAMO_API_TOKEN", ScopedCluster.TokenOf("reader")));

        var result = await tool.RunAsync(["workflows", .. command.Split(' '), "--address", cluster.Node.Address.ToString()]);

        Assert.Equal((ExitCodes.Unauthorized, isAdvised), (result.ExitCode, result.Messages.Contains("--app", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("in/", ExitCodes.Success)]
    [InlineData("in", ExitCodes.Unauthorized)]
    [InlineData("", ExitCodes.Unauthorized)]
    public async Task Tool_measures_only_a_prefix_that_its_token_may_read(string prefix, int exitCode)
    {
        using var tool = new ToolRun(("DAPRDYNAMO_API_TOKEN", ScopedCluster.TokenOf("reader")));

        var result = await tool.RunAsync("du", prefix, "--address", cluster.Node.Address.ToString());

        Assert.Equal((exitCode, exitCode == ExitCodes.Success), (result.ExitCode, result.Output.Length > 0));
    }

    [Fact]
    public async Task Reports_name_the_client_and_contain_no_token()
    {
        var span = new TaskCompletionSource<Activity>();
        var traceId = ActivityTraceId.CreateRandom();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Microsoft.AspNetCore",
            Sample = (ref options) => options.TraceId == traceId ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = stopped => _ = stopped.TraceId == traceId && span.TrySetResult(stopped),
        };
        ActivitySource.AddActivityListener(listener);

        await cluster.As("stranger").CallAsync(
            "GET /v1/in/a", body: null, $"X-Dynamo-Caller: {_id}", $"traceparent: 00-{traceId}-0123456789abcdef-01");

        Assert.Equal("stranger", (await span.Task.WithTimeoutAsync()).GetTagItem("dynamo.client"));
        var admin = cluster.As("cluster");
        var reports = "";
        await Poll.UntilAsync(
            async () =>
            {
                string[] paths = ["/telemetry/events", "/admin/stats", "/admin/diagnostics", "/admin/tokens", "/metrics"];
                reports = string.Concat(await Task.WhenAll(paths.Select(admin.GetStringAsync))) + cluster.Log;
                return reports.Contains($"stranger: {_id}", StringComparison.Ordinal)
                    && cluster.Log.Contains("ms to stranger", StringComparison.Ordinal);
            },
            () => reports);
        Assert.DoesNotContain(ScopedCluster.TokenOf(""), reports, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("writer", "GET /admin/tokens", 401)]
    [InlineData("writer", "GET /metrics", 401)]
    [InlineData("writer", "POST /hubs/cluster/negotiate", 401)]
    [InlineData("api", "GET /v1/in/a", 401)]
    [InlineData("operator", "GET /admin/tokens", 200)]
    public async Task Portal_accepts_only_a_named_client_and_only_for_keys(string caller, string line, int status) =>
        Assert.Equal(status, (await cluster.As(caller, isThroughPortal: true).CallAsync(line)).Status);
}
