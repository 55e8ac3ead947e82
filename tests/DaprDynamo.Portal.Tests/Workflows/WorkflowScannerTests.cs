using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.Portal.Workflows;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Workflows;
using Xunit;
using static DaprDynamo.TestKit.Workflows.TestWorkflow;

namespace DaprDynamo.Portal.Tests.Workflows;

/// <summary>The scan, and the portal's page of its results.</summary>
public sealed class WorkflowScannerTests
{
    private static readonly RawJson One = new("1"u8.ToArray());

    private readonly FakeStateSource _source = new();

    [Fact]
    [Trait("Tier", "CI")]
    public async Task First_page_among_100000_instances_costs_as_much_as_among_1000()
    {
        var values = new TestWorkflow("", events: End()).Save();
        var prefixLength = new TestWorkflow("").Id.KeyPrefix.Length;
        var costs = new List<(int Reads, int Listed)>();
        foreach (var count in new[] { 1000, 100_000 })
        {
            var source = new FakeStateSource();
            var prefixes = Enumerable.Range(0, count).Select(number => RecordedWorkflows.IdOf($"{number:D6}").KeyPrefix);
            source.Apply(
                prefixes.SelectMany(prefix => values.Select(it => KeyValuePair.Create(prefix + it.Key[prefixLength..], it.Value))));

            var page = new WorkflowListing(source, new(), after: "");
            await page.ScanAsync(() => { }, default);

            Assert.Equal(WorkflowListing.PageSize, page.Rows.Count(row => row.Status == WorkflowStatus.Completed));
            costs.Add((source.ReadCount, source.ListedCount));
        }

        Assert.Equal(costs[0], costs[1]);
        Assert.Equal(5 * WorkflowListing.PageSize, costs[0].Reads);
    }

    [Fact]
    public async Task Pages_list_every_matching_instance_once_whatever_its_ID_and_application()
    {
        var random = new Random(TestSeed.Value);
        string[] parts = ["a", "b", "|", "||", "/", "<i>", "metadata", "history-", "😀", "\uFFFD"];
        string[] apps = ["shop", "shop2", "sho", "z"];
        var workflows = Enumerable.Range(0, 900)
            .Select(_ => new TestWorkflow(
                string.Concat(random.GetItems(parts, random.Next(1, 5))), appId: apps[random.Next(4)], events: End(random.Next(3) == 0)))
            .DistinctBy(workflow => workflow.Id)
            .OrderBy(workflow => workflow.Id.MetadataKey, WorkflowScanner.Order)
            .ToList();
        workflows.ForEach(workflow => _source.Apply(workflow.Save()));
        _source.Apply(new[] { "a", "shop||cart", "shop||Sales||milk||total", "shop||z", "t||1" }
            .ToDictionary(key => key, _ => (RawJson?)One));

        WorkflowFilter[] filters = [new(), new() { AppId = "shop" }, new() { IdPrefix = "a" }, new() { Status = WorkflowStatus.Failed }];
        foreach (var filter in filters)
        {
            var listed = new List<string>();
            for (var after = ""; after is not null;)
            {
                var page = new WorkflowListing(_source, filter, after);
                await page.ScanAsync(() => { }, default);
                listed.AddRange(page.Rows.Select(row => row.Id.MetadataKey));
                after = page.Position;
            }

            var expected = workflows.Where(workflow => filter.Includes(workflow.Id)
                && (filter.Status is null || workflow.History[^1].ExecutionCompleted.WorkflowStatus.ToString() == "Failed"));
            Assert.Equal(expected.Select(workflow => workflow.Id.MetadataKey), listed);
        }
    }

    [Fact]
    public async Task Search_for_applications_skips_groups_of_other_keys_and_reports_progress()
    {
        _source.Apply(Enumerable.Range(0, 20_000).ToDictionary(number => $"orders/{number}", _ => (RawJson?)One));
        _source.Apply(Enumerable.Range(0, 2500).ToDictionary(number => $"plain{number}", _ => (RawJson?)One));
        _source.Apply(new TestWorkflow("w").Save());

        var steps = await new WorkflowScanner(_source).FindAppsAsync(appId: null, "", default).ToListAsync();

        Assert.Equal([null, null, null, "shop"], steps.Select(step => step.App?.AppId));
        Assert.InRange(_source.ListedCount, 1, 4000);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Page_that_follows_changes_equals_a_new_one()
    {
        var random = new Random(TestSeed.Value);
        var filter = new WorkflowFilter { Status = WorkflowStatus.Running };
        var live = new WorkflowListing(_source, filter, after: "");
        for (var round = 0; round < 150; round++)
        {
            var changed = Enumerable.Range(0, random.Next(round % 30 == 0 ? 150 : 8))
                .Select(_ => new TestWorkflow($"{random.Next(130)}", events: random.Next(2) == 0 ? [End()] : [Schedule(0)]))
                .ToList();
            changed.ForEach(workflow => _source.Apply(workflow.Save()));
            var hasGap = random.Next(10) == 0;

            var keys = changed.Select(workflow => workflow.Id.MetadataKey).Distinct();
            await live.ApplyAsync(hasGap ? [] : keys, hasGap, mayRescan: true, default);
            await (live.NeedsScan ? live.ScanAsync(() => { }, default) : Task.CompletedTask);

            var fresh = new WorkflowListing(_source, filter, after: "");
            await fresh.ScanAsync(() => { }, default);
            Assert.Equal(fresh.Rows, live.Rows);
        }
    }
}
