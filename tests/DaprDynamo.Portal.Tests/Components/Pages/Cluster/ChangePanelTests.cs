using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Polling;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class ChangePanelTests : ClusterPageTestContext
{
    [Fact]
    public async Task Confirmed_leave_shows_its_progress_and_is_audited()
    {
        await using var polls = await RunningPolls.StartAsync(Tracker);
        Nodes.Respond = static request => Task.FromResult(
            request.Method == HttpMethod.Get
                ? FakeNodes.Json(TestPlans.WithNodes(2))
                : FakeNodes.Json(new Contracts.Admin.ChangeResponse("See /admin/members.")));
        var panel = RenderPanel(new RingChange(RingChangeKind.Leave, "node-3"));
        panel.WaitForAssertion(
            () =>
            Assert.Contains("Every key will have 2 replicas instead of the configured 3.", panel.Markup, StringComparison.Ordinal));
        panel.Press("Decommission node-3");
        AssertShows(panel, "node-3 is waiting to leave.");
        Assert.Equal(["operator: decommission node-3: started"], await ReadAuditAsync());

        Cluster.Update(
            cluster => cluster.With(
                "node-3",
                member => member with { State = MemberState.Leaving, Phase = ChangePhase.Copying, Transfer = new(49, 126, 1, 2, 1, 3.5) }));
        AssertShows(panel, "49 of 126 partitions copied, 4 s left");
        Cluster.Update(
            cluster => cluster.With(
                "node-3", member => member with { State = MemberState.Left, Phase = ChangePhase.None, Transfer = null }));
        AssertShows(panel, "Done: node-3 has left.");
        panel.WaitForState(() => Tracker.Current.Unfinished.Count == 0);
        Assert.Equal(["operator: decommission node-3: done"], await ReadAuditAsync());
        Assert.DoesNotContain("/admin", panel.Markup, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(RingChangeKind.Leave, "node-3", "Decommission node-3", "POST /admin/leave?force=true")]
    [InlineData(RingChangeKind.Rebalance, "", "Rebalance", "POST /admin/rebalance?force=true")]
    public void Change_whose_data_will_not_fit_must_be_forced(RingChangeKind kind, string nodeId, string button, string expected)
    {
        var plan = TestPlans.WithNodes(2, moved: 5, unavoidable: 5) with { SpaceWarning = "node-1 is too small." };
        Nodes.Respond = request =>
            Task.FromResult(request.Method == HttpMethod.Get ? FakeNodes.Json(plan) : FakeNodes.Json(new ChangeResponse("Started.")));
        var panel = RenderPanel(new RingChange(kind, nodeId));
        AssertShows(panel, plan.SpaceWarning);
        Assert.True(panel.FindButton(button).HasAttribute("disabled"));

        panel.Change("input[type=checkbox]", true);
        panel.Press(button);

        panel.WaitForAssertion(() => Assert.Contains(expected, Nodes.Requests));
    }

    [Fact]
    public async Task Leave_can_be_cancelled_while_it_copies()
    {
        Cluster.Update(
            cluster => cluster.With("node-3", member => member with { State = MemberState.Leaving, Phase = ChangePhase.Copying }));
        var panel = RenderPanel(MemberView.Of(Cluster.Current).Single(view => view.Member.NodeId == "node-3").CancellableLeave!);

        panel.Press("Cancel the leave");

        panel.WaitForAssertion(() => Assert.EndsWith("/cluster", Navigation.Uri, StringComparison.Ordinal));
        Assert.Equal(["POST /admin/leave/cancel"], Nodes.Requests);
        Assert.Equal(["operator: cancel the leave of node-3: done"], await ReadAuditAsync());
    }

    [Fact]
    public void Node_that_dies_after_the_panel_has_opened_can_be_chosen()
    {
        var panel = RenderPanel(new RingChange(RingChangeKind.Remove, ""));
        Assert.Empty(panel.FindAll("button[type=submit]"));

        Cluster.Update(cluster => cluster.With("node-2", node => node with { Feed = FeedState.Lost }));
        panel.WaitForElement("button[type=submit]");

        // Another failure must not change the selection that the user has seen.
        Cluster.Update(cluster => cluster.With("node-3", node => node with { Feed = FeedState.Lost }));
        panel.WaitForState(() => panel.FindComponent<ChangeNodePicker>().Instance.Cluster.Nodes["node-3"].Feed == FeedState.Lost);
        panel.Submit();

        Assert.EndsWith(new RingChange(RingChangeKind.Remove, "node-2").Href, Navigation.Uri, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "node-5")]
    [InlineData("mine", "mine")]
    public void Suggested_name_follows_the_cluster_unless_the_user_has_typed_one(string? typed, string expected)
    {
        RingChange? submitted = null;
        var picker = Render<ChangeNodePicker>(with => with
            .Add(it => it.Change, new RingChange(RingChangeKind.Join, ""))
            .Add(it => it.Cluster, TestSnapshots.Of(3))
            .Add(it => it.OnSubmit, change => submitted = change));
        if (typed is not null)
        {
            picker.Change("input[type=text]", typed);
        }

        picker.Render(with => with.Add(it => it.Cluster, TestSnapshots.Of(4)));
        picker.Submit();

        Assert.Equal(expected, submitted?.NodeId);
    }

    [Fact]
    public async Task Removal_of_a_dead_node_requires_typing_its_name()
    {
        Cluster.Update(cluster => cluster.With("node-2", node => node with { Feed = FeedState.Lost }));
        var panel = RenderPanel(new RingChange(RingChangeKind.Remove, "node-2"));
        panel.Change("input[type=text]", "node-3");
        Assert.True(panel.FindButton("Remove node-2").HasAttribute("disabled"));
        panel.Change("input[type=text]", "node-2");
        panel.Press("Remove node-2");
        AssertShows(panel, "node-2 is about to be removed.");
        Assert.Contains("POST /admin/members/node-2/remove", Nodes.Requests);
        Assert.Equal(["operator: remove node-2: started"], await ReadAuditAsync());
    }

    [Fact]
    public async Task Node_replacement_shows_the_start_command_of_the_new_node_and_can_be_cancelled()
    {
        Cluster.Update(cluster => cluster.With("node-2", node => node with { Feed = FeedState.Lost }));
        var panel = RenderPanel(new RingChange(RingChangeKind.Replace, "node-2", ReplacementId: "node-4"));
        panel.Change("input[type=text]", "node-2");
        panel.Press("Show the command");
        AssertShows(panel, "--Dynamo:Replaces=node-2");
        Assert.All(Nodes.Requests, sent => Assert.StartsWith("GET ", sent, StringComparison.Ordinal));
        panel.Press("Cancel");
        panel.WaitForState(() => Tracker.Current.Unfinished.Count == 0);
        Assert.Equal(["operator: replace node-2 with node-4: cancelled before it started"], await ReadAuditAsync());
        Assert.EndsWith("/cluster", Navigation.Uri, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replacement_without_a_majority_shows_the_cause_and_can_be_cancelled()
    {
        Cluster.Update(_ => TestSnapshots.Of(4).WithDead("node-2", "node-3")
            .With("node-4", member => member with { State = MemberState.New, Replaces = "node-3" }));
        var join = MemberView.Of(Cluster.Current).Single(view => view.Member.NodeId == "node-4").PendingJoin;

        var panel = RenderPanel(join!);

        Assert.All(["majority", "daprdynamo recover"], text => AssertShows(panel, text));
        panel.Press("Cancel");
        panel.WaitForAssertion(() => Assert.EndsWith("/cluster", Navigation.Uri, StringComparison.Ordinal));
        Assert.Equal(["POST /admin/leave"], Nodes.Requests);
        Assert.Equal(["operator: replace node-3 with node-4: cancelled before it started"], await ReadAuditAsync());
    }

    [Fact]
    public async Task Join_in_a_local_cluster_starts_the_node_automatically()
    {
        Starter = new FakeStarter();
        var panel = RenderPanel(new RingChange(RingChangeKind.Join, "node-4"));
        panel.Press("Start node-4");
        panel.WaitForAssertion(() => Assert.EndsWith("?change=join&node=node-5", Navigation.Uri, StringComparison.Ordinal));
        Assert.Equal(["operator: add node-5: started"], await ReadAuditAsync());
    }

    [Fact]
    public async Task Double_click_starts_one_node()
    {
        var started = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var starter = new FakeStarter { Started = started.Task };
        Starter = starter;
        var panel = RenderPanel(new RingChange(RingChangeKind.Join, "node-4"));
        panel.WaitForAssertion(() => panel.FindButton("Start node-4"));
        var confirm = panel.FindComponent<ChangeConfirmation>().Instance.OnConfirm;

        await panel.InvokeAsync(() =>
        {
            var clicks = Task.WhenAll(confirm.InvokeAsync(false), confirm.InvokeAsync(false));
            started.SetResult("node-4");
            return clicks;
        });

        Assert.Equal(1, starter.StartCount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Leave_that_waits_for_a_majority_can_be_cancelled_on_both_pages(bool isNodePage)
    {
        Cluster.Update(cluster => cluster.WithDead("node-2", "node-3")
            .With("node-1", member => member with { IsLeaveRequested = true, ChangeWaitsFor = "No majority." }).WithProblems());
        Render<MudBlazor.MudPopoverProvider>();
        var page = isNodePage
            ? Render<NodePage>(parameters => parameters.Add(it => it.NodeId, "node-1")).FindComponent<WaitingLeaves>()
            : Render<ClusterPage>().FindComponent<WaitingLeaves>();
        Assert.Contains("No majority.", page.Markup, StringComparison.Ordinal);
        Assert.Equal("waiting to leave", MemberView.Of(Cluster.Current)[0].State);

        await page.PressAsync("Cancel the leave");

        Assert.Contains("POST /admin/leave/cancel", Nodes.Requests);
        Assert.Equal(["operator: cancel the leave of node-1: done"], await ReadAuditAsync());
    }

    [Fact]
    public void Panel_shows_a_running_change_that_was_started_elsewhere()
    {
        Cluster.Update(
            cluster => cluster.With("node-3", member => member with { State = MemberState.Leaving, Phase = ChangePhase.Switched }));
        var panel = RenderPanel(new RingChange(RingChangeKind.Leave, "node-3"));
        AssertShows(panel, "The other nodes have copied the keys from node-3 and are starting to serve them.");
        Assert.Empty(Nodes.Requests);
    }

    [Fact]
    public async Task Closing_the_panel_while_the_plan_loads_causes_no_exception()
    {
        var plan = new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        Nodes.Respond = _ => plan.Task;
        RenderPanel(new RingChange(RingChangeKind.Leave, "node-2"));
        await DisposeComponentsAsync();
        Assert.False(Renderer.UnhandledException.IsCompleted);
    }

    [Fact]
    public async Task Server_rejects_a_ring_change_from_a_read_only_user()
    {
        var panel = RenderPanel(new RingChange(RingChangeKind.Leave, "node-3"));
        panel.WaitForAssertion(() => panel.FindButton("Decommission node-3"));
        User.MayChange = false;
        panel.Press("Decommission node-3");
        AssertShows(panel, "You have read-only access.");
        Assert.DoesNotContain(Nodes.Requests, sent => sent.StartsWith("POST", StringComparison.Ordinal));
        Assert.Equal(["operator: decommission node-3: rejected: You have read-only access."], await ReadAuditAsync());
    }

    private IRenderedComponent<ChangePanel> RenderPanel(RingChange change) =>
        Render<ChangePanel>(parameters => parameters.Add(it => it.Change, change));

    private static void AssertShows(IRenderedComponent<ChangePanel> panel, string text) =>
        panel.WaitForAssertion(() => Assert.Contains(text, panel.Find("section").TextContent, StringComparison.Ordinal));
}
