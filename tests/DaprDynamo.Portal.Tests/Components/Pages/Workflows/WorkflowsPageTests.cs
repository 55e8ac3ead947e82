using Bunit;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.Portal.Components.Pages.Workflows;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Tests.Keys;
using DaprDynamo.Portal.Workflows;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Workflows;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;
using static DaprDynamo.TestKit.Workflows.TestWorkflow;

namespace DaprDynamo.Portal.Tests.Components.Pages.Workflows;

public sealed class WorkflowsPageTests : PortalTestContext
{
    private readonly FakeWatchStreams _watches = new();

    public WorkflowsPageTests()
    {
        Nodes.Respond = request => Task.FromResult(_watches.Respond(request));
        Render<MudPopoverProvider>();
    }

    [Theory]
    [InlineData(RecordedWorkflows.DotNet, false)]
    [InlineData(RecordedWorkflows.DotNet, true)]
    [InlineData(RecordedWorkflows.JavaScript, false)]
    public void List_shows_the_status_that_Dapr_has_reported(string sdk, bool isPacked)
    {
        var recorded = RecordedWorkflows.Load(sdk);
        (isPacked ? recorded.Pack() : recorded).AddTo(State);

        var page = Open<WorkflowsPage>("workflows");

        page.WaitForAssertion(() => Assert.Superset(
            recorded.Reports.Select(report => $"{report.Id} {report.Status}").ToHashSet(), RowsOf(page).ToHashSet()));
    }

    [Theory]
    [InlineData("status=failed", "dotnet-failed FAILED")]
    [InlineData("app=shop&name=pack&id=dotnet-w", "dotnet-waiting-pack COMPLETED")]
    public void Filters_come_from_the_URL(string query, string row)
    {
        RecordedWorkflows.Load(RecordedWorkflows.DotNet).AddTo(State);
        var page = Open<WorkflowsPage>($"workflows?{query}");
        page.WaitForAssertion(() => Assert.Equal([row], RowsOf(page)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task List_follows_changes_and_recovers_from_a_failed_read()
    {
        var workflow = new TestWorkflow("a", events: Schedule(0));
        State.Apply(workflow.Save());
        var page = Open<WorkflowsPage>("workflows");
        page.WaitForAssertion(() => Assert.Equal(["a RUNNING"], RowsOf(page)));

        State.BeforeBatch = () => throw new DaprDynamoException("No majority.");
        await SaveAsync(workflow.Turn(Complete(0), End()));
        page.WaitForElement(".error-state");
        State.BeforeBatch = () => Task.CompletedTask;

        page.WaitForAssertion(() => Assert.Equal(["a COMPLETED"], RowsOf(page)));
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".error-state")));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Scan_shows_progress_and_can_be_stopped_and_continued()
    {
        // A watch that opens with the page can report its gap just after the scan has begun, which would repeat the counted reads.
        var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var watch = Services.GetRequiredService<KeyWatchHub>().Attach(new(new("", _ => false), () => opened.TrySetResult()));
        await opened.Task.WithTimeoutAsync();
        Enumerable.Range(100, 200).ToList()
            .ForEach(number => State.Apply(new TestWorkflow($"{number}", events: End(number == 299)).Save()));
        var gate = new TaskCompletionSource();
        State.BeforeBatch = () => State.ReadCount >= 5 * WorkflowScanner.InstancesPerStep ? gate.Task : Task.CompletedTask;

        var page = Open<WorkflowsPage>("workflows?status=failed");
        page.WaitForAssertion(() =>
            Assert.Contains("0 found among 50 instances", page.Find(".count").TextContent, StringComparison.Ordinal));
        page.Press("Stop");
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".progress")));
        gate.SetResult();
        Assert.Equal(5 * WorkflowScanner.InstancesPerStep, State.ReadCount);

        page.Press("Continue");
        page.WaitForAssertion(() => Assert.Equal(["299 FAILED"], RowsOf(page)));
        Assert.Equal(5 * 200, State.ReadCount);
    }

    [Fact]
    public void Failed_activity_shows_its_error_and_children_are_linked()
    {
        RecordedWorkflows.Load(RecordedWorkflows.DotNet).AddTo(State);
        var page = Open<WorkflowPage>(WorkflowUrls.Of(RecordedWorkflows.IdOf("dotnet-failed")));

        page.Click(".span:has([data-failed])");

        page.WaitForAssertion(() => Assert.Equal("The card was declined.", page.Find(".step .failure p").TextContent));
        Assert.Equal(WorkflowUrls.Of(RecordedWorkflows.IdOf("dotnet-failed-pack")), page.Find(".child a").GetAttribute("href"));
        Assert.Contains("&step=", Navigation.Uri, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Instance_with_markup_in_its_texts_appears_when_it_starts_and_stays_live()
    {
        const string Markup = "<img src=x>||a/../b&id=#";
        var workflow = new TestWorkflow(Markup, Markup, input: Markup, events: Schedule(0, Markup));
        var page = Open<WorkflowPage>(WorkflowUrls.Of(workflow.Id));
        page.WaitForElement(".empty-state");

        await SaveAsync(workflow);
        page.WaitForAssertion(() => Assert.Equal($"activity {Markup}", page.Find(".wait").TextContent.Trim()));
        Assert.Equal(Markup, page.Find(".payload pre").TextContent);
        Assert.Empty(page.FindAll("img"));

        await SaveAsync(workflow.Turn(Complete(0), End()));
        page.WaitForAssertion(() => Assert.Equal("Completed", page.Find(".card-header .state-mark").TextContent));
        Assert.Empty(page.FindAll(".wait"));
    }

    [Fact]
    public void Long_timeline_renders_one_window_and_finds_the_open_step()
    {
        var workflow = new TestWorkflow("w", events: Enumerable.Range(0, 3000).Select(task => Schedule(task, $"Task{task}")))
            .Turn(Enumerable.Range(0, 3000).Where(task => task != 7).Select(task => Complete(task)));
        State.Apply(workflow.Save());
        var page = Open<WorkflowPage>(WorkflowUrls.Of(workflow.Id));

        page.WaitForAssertion(() => Assert.Equal(StepTimeline.WindowSize, page.FindAll(".span").Count));
        page.Press("Failed or waiting");

        page.WaitForAssertion(() => Assert.Equal("Task7", Assert.Single(page.FindAll(".span b")).TextContent));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Damaged_values_never_break_the_page()
    {
        var random = new Random(TestSeed.Value);
        for (var run = 0; run < 60; run++)
        {
            var (id, keys) = DamagedWorkflows.Create(random);
            State.Apply(keys);

            var details = Render<WorkflowDetails>(parameters => parameters.Add(it => it.Id, id).Add(it => it.OpenStep, random.Next(12)));
            details.WaitForElement(".timeline h2");
            var list = Render<WorkflowList>(parameters => parameters.Add(it => it.Filter, new() { IdPrefix = id.InstanceId }));
            list.WaitForElement("tbody tr");

            await DisposeComponentsAsync();
        }

        Assert.False(Renderer.UnhandledException.IsCompleted);
    }

    private static List<string> RowsOf(IRenderedComponent<WorkflowsPage> page) =>
    [
        .. page.FindAll("tbody tr")
            .Select(row => $"{row.QuerySelector(".id")!.TextContent} {row.QuerySelector(".status")!.TextContent.ToUpperInvariant()}"),
    ];

    private IRenderedComponent<T> Open<T>(string url)
        where T : IComponent
    {
        NavigateTo(url);
        return Render<T>();
    }

    private Task SaveAsync(TestWorkflow workflow)
    {
        State.Apply(workflow.Save());
        return _watches.SendAsync(WatchEventNames.Updated, workflow.Id.KeyPrefix + WorkflowKey.MetadataName);
    }
}
