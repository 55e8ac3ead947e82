using System.Net;
using System.Security.Claims;
using Bunit;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Restart;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Nodes;
using DaprDynamo.Portal.Restarts;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Restart;

/// <summary>Tests the page together with the guide and the driver. The tests make the driver's steps themselves.</summary>
public sealed class RestartPageTests : PortalTestContext
{
    private static readonly SafetyResponse Safe = new() { Verdict = SafetyVerdict.Safe, PartitionsAtRisk = [], Reasons = [] };
    private static readonly ClaimsPrincipal Ann = new(new ClaimsIdentity([new Claim(ClaimTypes.Name, "ann")], "test"));

    // The process run ID with which every node responds; null while the nodes are unreachable.
    private string? _processRunId = "first";

    // The verdict of every stop check; null for a release that has no check.
    private SafetyResponse? _stop = Safe;
    private SafetyResponse _loseDisk = Safe;

    // The verdict of node-2; null if it equals that of the other nodes.
    private SafetyResponse? _stopOfNode2;

    public RestartPageTests()
        : base(static services => services.AddSingleton<RestartGuide>()) =>
        Nodes.Respond = request => Task.FromResult(Respond(request.RequestUri!));

    private RestartGuide Guide => Services.GetRequiredService<RestartGuide>();

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Operator_is_guided_through_each_node_and_every_step_is_audited()
    {
        var page = Render<RestartPage>();
        page.Change("input[type=checkbox]", false, index: 2);
        await page.PressAsync("Start rolling restart");
        _stop = Safe with { Verdict = SafetyVerdict.Unsafe, Reasons = ["node-3 is not responding."] };
        await StepAndExpectAsync(page, "Do not stop node-1 yet", "node-3 is not responding.");
        Assert.Empty(page.FindAll("pre"));
        Assert.DoesNotContain("Accept the risk", page.Markup, StringComparison.Ordinal);

        _stop = Safe;
        await StepAndExpectAsync(page, "You can restart node-1 now", "systemctl restart daprdynamo");
        await page.PressAsync("Kubernetes");
        Expect(page, "kubectl delete pod node-1");
        _processRunId = null;
        await StepAndExpectAsync(page, "Waiting for node-1 to start");
        _processRunId = "second";
        await StepAndExpectAsync(page, "1 of 2 nodes restarted");
        await StepAndExpectAsync(Render<RestartPage>(), "You can restart node-2 now");
        Expect(page, "Skip node-2");
        await page.PressAsync("Skip node-2");

        Expect(page, "Done: 1 of 2 nodes restarted");
        Assert.Equal(
            [
                "operator: skip node-2 in the rolling restart: done",
                "operator: restart node-1: done",
                "operator: rolling restart of node-1, node-2: done (1 of 2 restarted)",
            ],
            await ReadAuditAsync());
    }

    [Fact]
    public async Task Node_of_a_cluster_that_is_too_small_is_offered_after_the_risk_is_accepted()
    {
        _stop = Safe with { Verdict = SafetyVerdict.Unsafe, Reasons = ["Too few nodes would remain."], NeedsMoreNodes = true };
        await Guide.StartAsync(Ann, ["node-1"]);
        var page = Render<RestartPage>();
        await StepAndExpectAsync(page, "Do not stop node-1 yet");

        await page.PressAsync("Accept the risk");

        await StepAndExpectAsync(page, "You can restart node-1 now", "An operator has accepted this risk: Too few nodes would remain.");
        Assert.Contains("operator: accept the risk of stopping node-1: done", await ReadAuditAsync());
    }

    [Fact]
    public async Task Node_is_not_offered_while_two_of_its_peers_cannot_reach_each_other()
    {
        var ofNode2 = Cluster.Current.WithDead("node-3").WithProblems().Nodes["node-2"];
        Cluster.Update(cluster => cluster.WithProblems().With("node-2", (NodeSnapshot _) => ofNode2));
        _stopOfNode2 = ofNode2.Stats!.Stop;
        await Guide.StartAsync(Ann, ["node-1"]);
        var page = Render<RestartPage>();
        await StepAndExpectAsync(page, "Do not stop node-1 yet", "node-2 reports: node-3 is not responding.");

        _stopOfNode2 = null;

        await StepAndExpectAsync(page, "You can restart node-1 now");
    }

    [Fact]
    public async Task Permission_to_stop_is_withdrawn_if_the_check_fails_unexpectedly()
    {
        await Guide.StartAsync(Ann, ["node-1"]);
        await StepAsync();
        Assert.Equal(RestartStage.MayStop, Guide.Current!.CurrentNode!.Stage);
        Nodes.Respond = _ => throw new InvalidOperationException("The character set is invalid.");

        await Assert.ThrowsAsync<InvalidOperationException>(() => StepAsync());

        Assert.Equal(RestartStage.Down, Guide.Current!.CurrentNode!.Stage);
    }

    [Fact]
    public async Task Accepted_risk_does_not_cover_the_failure_of_another_node()
    {
        _stop = Safe with { Verdict = SafetyVerdict.Unsafe, Reasons = ["Too few nodes would remain."], NeedsMoreNodes = true };
        await Guide.StartAsync(Ann, ["node-1"]);
        await Guide.AcceptRiskAsync(Ann, "node-1");
        var page = Render<RestartPage>();
        await StepAndExpectAsync(page, "You can restart node-1 now");

        Cluster.Update(cluster => cluster.With("node-2", member => member with { Health = MemberHealth.Suspect }));

        await StepAndExpectAsync(page, "Do not stop node-1 yet", "node-2 is not responding.");
        Assert.DoesNotContain("Accept the risk", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_without_a_stop_check_is_never_offered()
    {
        _stop = null;
        await Guide.StartAsync(Ann, ["node-1"]);

        var page = Render<RestartPage>();
        await StepAndExpectAsync(page, "Waiting for node-1");

        Assert.DoesNotContain("You can restart", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Viewer_sees_the_progress_and_can_change_nothing()
    {
        await Guide.StartAsync(Ann, ["node-1"]);
        User.MayChange = false;
        var page = Render<RestartPage>();
        await StepAndExpectAsync(page, "Started by ann");

        Assert.Empty(page.FindAll("button"));
        Assert.All(
            [await Guide.CancelAsync(Ann), await Guide.SkipAsync(Ann, "node-1"), await Guide.AcceptRiskAsync(Ann, "node-1")],
            rejection => Assert.Equal("You have read-only access.", rejection));
        Assert.Contains("ann: cancel the rolling restart: rejected: You have read-only access.", await ReadAuditAsync());
    }

    [Fact]
    public async Task Commands_of_two_operators_do_not_add_up()
    {
        string?[] rejections =
        [
            await Guide.StartAsync(Ann, ["node-1", "node-2"]),
            await Guide.StartAsync(Ann, ["node-3"]),
            await Guide.SkipAsync(Ann, "node-1"),
            await Guide.SkipAsync(Ann, "node-1"),
        ];

        Assert.Equal([true, false, true, false], rejections.Select(rejection => rejection is null));
        Assert.Equal("node-2", Guide.Current!.CurrentNode!.NodeId);
    }

    [Fact]
    public async Task Unchanged_observations_publish_no_new_state()
    {
        await Guide.StartAsync(Ann, ["node-1"]);
        await StepAsync();
        var notifications = 0;
        using var subscription = Guide.Subscribe(() => notifications++);

        await StepAsync();

        Assert.Equal(0, notifications);
    }

    [Fact]
    public async Task Restart_that_the_portal_did_not_finish_is_recorded_as_interrupted()
    {
        using var earlier = ActivatorUtilities.CreateInstance<RestartGuide>(Services);
        await earlier.StartAsync(Ann, ["node-1"]);

        await Guide.RecordInterruptedRestartsAsync();

        Assert.Equal(["ann: rolling restart of node-1: interrupted by a restart of the portal"], await ReadAuditAsync());
    }

    [Fact]
    public async Task Local_node_is_started_again_if_the_restart_is_cancelled_while_it_stops()
    {
        var local = new FakeSwitch { OnStop = () => Guide.CancelAsync(Ann) };
        await Guide.StartAsync(Ann, ["node-1", "node-2"]);

        await StepAsync(local);
        await StepAsync(local);

        Assert.Equal(["stop node-1", "start node-1"], local.Calls);
        Expect(Render<RestartPage>(), "Cancelled: 0 of 2 nodes restarted");
    }

    [Fact]
    public async Task Local_node_that_fails_to_start_shows_the_error_and_is_started_again()
    {
        var local = new FakeSwitch { StartError = "The port is in use." };
        await Guide.StartAsync(Ann, ["node-1"]);
        await StepAsync(local);
        Expect(Render<RestartPage>(), "The port is in use.");

        _processRunId = null;
        local.StartError = null;
        await StepAsync(local);

        Assert.Equal(["stop node-1", "start node-1", "start node-1"], local.Calls);
        Assert.Null(Guide.Current!.CurrentNode!.SwitchError);
    }

    [Theory]
    [InlineData(SafetyVerdict.Unsafe, false)]
    [InlineData(SafetyVerdict.Unsafe, true)]
    [InlineData(SafetyVerdict.Unknown, false)]
    public async Task In_memory_node_is_not_stopped_while_it_has_the_only_copy_of_a_write(SafetyVerdict verdict, bool isTooSmall)
    {
        var local = new FakeSwitch { LosesDataOnStop = true };
        _loseDisk = Safe with { Verdict = verdict, NeedsMoreNodes = isTooSmall };
        await Guide.StartAsync(Ann, ["node-1"]);
        await Guide.AcceptRiskAsync(Ann, "node-1");

        await StepAsync(local);

        Assert.Equal((RestartStage.Blocked, 0), (Guide.Current!.CurrentNode!.Stage, local.Calls.Count));
    }

    [Fact]
    public void Commands_for_Dapr_name_the_pod_and_the_app_ID()
    {
        var commands = RestartCommand.ListFor(new NodeAddress("store-1", new Uri("http://sidecar")), TransportKind.Dapr);

        Assert.Equal("kubectl delete pod store-1-0", commands.Single(command => command.Platform == "kubernetes").Text);
        Assert.Equal("dapr stop --app-id store-1", commands.Single(command => command.Platform == "dapr").Text);
    }

    private static void Expect(IRenderedComponent<RestartPage> page, params string[] texts) => page.WaitForAssertion(
        () => Assert.All(texts, text => Assert.Contains(text, page.Find(".restart").TextContent, StringComparison.Ordinal)));

    private async Task StepAndExpectAsync(IRenderedComponent<RestartPage> page, params string[] texts)
    {
        await StepAsync();
        Expect(page, texts);
    }

    private async Task StepAsync(FakeSwitch? local = null)
    {
        var probe = new RestartProbe(Services.GetRequiredService<DaprDynamoAdminClient>(), Cluster, local);
        var driver = new RestartDriver(Guide, probe, Cluster, TimeProvider.System, local);
        await driver.StepAsync(CancellationToken.None);
    }

    private HttpResponseMessage Respond(Uri url) => url.AbsolutePath switch
    {
        _ when _processRunId is null => throw new HttpRequestException("The node is down."),
        "/telemetry/events" => FakeNodes.Json(
            new TelemetryResponse { NodeId = url.Host, Session = _processRunId, Next = 0, Dropped = 0, SampledOut = 0, Events = [] }),
        "/admin/members" => FakeNodes.Json(Cluster.Current.With(url.Host, member => member with { IsSelf = true }).Members!),
        _ when _stop is null => FakeNodes.Json(
            new { type = ProblemTypes.NoSuchPath, status = 404, detail = "Unknown path." }, HttpStatusCode.NotFound),
        _ => FakeNodes.Json(new OkToStopResponse
        {
            NodeId = url.Host,
            Stop = url.Host == "node-2" ? _stopOfNode2 ?? _stop : _stop,
            LoseDisk = _loseDisk,
        }),
    };

    private sealed class FakeSwitch : INodeSwitch
    {
        private readonly List<string> _stopped = [];

        public IReadOnlyList<string> Stopped => _stopped;

        public bool LosesDataOnStop { get; init; }

        public List<string> Calls { get; } = [];

        public Func<Task> OnStop { get; init; } = static () => Task.CompletedTask;

        public string? StartError { get; set; }

        public Task StopAsync(string nodeId, CancellationToken cancellationToken)
        {
            Calls.Add($"stop {nodeId}");
            _stopped.Add(nodeId);
            return OnStop();
        }

        public Task RestartAsync(string nodeId, CancellationToken cancellationToken)
        {
            Calls.Add($"start {nodeId}");
            if (StartError is not null)
            {
                throw new DaprDynamoException(StartError);
            }

            _stopped.Remove(nodeId);
            return Task.CompletedTask;
        }
    }
}
