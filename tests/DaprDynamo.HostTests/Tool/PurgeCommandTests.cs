using Dapr.DurableTask.Protobuf;
using DaprDynamo.Client;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Purging;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Values;
using DaprDynamo.HostTests.Client;
using DaprDynamo.TestKit.Workflows;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Google.Protobuf.WellKnownTypes;
using Xunit;
using static DaprDynamo.TestKit.Workflows.TestWorkflow;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Which keys <c>workflows purge</c> deletes. The events of a <see cref="TestWorkflow"/> are months old.</summary>
public sealed class PurgeCommandTests(RunningStore store) : IClassFixture<RunningStore>, IDisposable
{
    private readonly ToolRun _tool = new([(ClusterConnectionSettings.AddressVariable, store.Address.ToString())]);
    private readonly string _app = $"app{Guid.NewGuid():N}";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_ended_instances_of_the_given_status_and_age_are_removed(bool isPacked)
    {
        await SaveAsync(Create("a", isPacked, Schedule(0), End()));
        await SaveAsync(Create("a||b", isPacked, Schedule(0)));
        await SaveAsync(Create("failed", isPacked, End(hasFailed: true)));
        await SaveAsync(MakeRecent(Create("recent", isPacked, End())));

        var dryRun = (await PurgeAsync("--dry-run", "--json")).ShouldSucceed();
        (await _tool.RunAsync("workflows", "purge", "--app", _app)).ShouldEndWith(ExitCodes.BadArguments);
        (await PurgeAsync("--status", "running")).ShouldEndWith(ExitCodes.BadArguments);
        (await PurgeAsync("--older-than", "30")).ShouldEndWith(ExitCodes.BadArguments);
        var purge = (await PurgeAsync("--status", "completed", "--older-than", "1d", "--json")).ShouldSucceed();

        Assert.Equal(["a", "failed", "recent"], dryRun.Json.EnumerateArray().Select(row => row.GetProperty("id").GetString()));
        Assert.Equal("""{"examined":4,"removed":1}""", purge.Output.Trim());
        Assert.Equal(["a||b", "failed", "recent"], await ListIdsOfKeysAsync());
    }

    [Fact]
    public async Task Unreadable_instance_is_reported_only_if_no_filter_excludes_it()
    {
        await store.Client().OverwriteAsync(Create("a", isPacked: false).Id.MetadataKey, StateValue.Encode(new byte[] { 0xFF }));

        Assert.Contains("unreadable", (await PurgeAsync()).ShouldSucceed().Messages, StringComparison.Ordinal);
        Assert.DoesNotContain("unreadable", (await PurgeAsync("--status", "failed")).ShouldSucceed().Messages, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ID_selects_exactly_one_instance_and_the_exit_code_says_if_it_stays()
    {
        await SaveAsync(Create("1", isPacked: true, End()));
        await SaveAsync(Create("10", isPacked: true, End()));
        await SaveAsync(Create("2", isPacked: true));

        (await PurgeAsync("1")).ShouldSucceed();
        (await PurgeAsync("1")).ShouldEndWith(ExitCodes.NotFound);
        (await PurgeAsync("2")).ShouldEndWith(ExitCodes.ConditionNotMet);
        (await PurgeAsync("")).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Equal(["10", "2"], await ListIdsOfKeysAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Instance_that_restarts_after_the_scan_stays_whole(bool isPacked)
    {
        var workflow = Create("a", isPacked, End());
        await SaveAsync(workflow);
        var ended = await new WorkflowReader(new ClientStateSource(store.Client())).ReadSummariesAsync([workflow.Id], 0, default);
        await SaveAsync(workflow.ContinueAsNew("Again", Schedule(0)));
        var keys = await store.Client().ListAsync(_app).ToListAsync();

        var purger = new WorkflowPurger(store.Client(), new(Status: null, MinAge: null, SelectsTooLarge: false));
        Assert.Equal(PurgeVerdict.Changed, await purger.PurgeAsync(ended[0], DateTimeOffset.UtcNow, default));
        await purger.FinishAsync(workflow.Id, default);

        Assert.Equal(keys, await store.Client().ListAsync(_app).ToListAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Instance_stays_until_all_its_descendants_have_ended(bool isPacked)
    {
        var grandchild = Create("c", isPacked, Schedule(0));
        await SaveAsync(Create("a", isPacked, Child(0, "purged"), Child(1, "b"), Complete(1), End()));
        await SaveAsync(Create("b", isPacked, Child(0, "a"), Child(1, "c"), End()));
        await SaveAsync(grandchild);
        await SaveAsync(Create("detaches", isPacked, new() { DetachedWorkflowInstanceCreated = new() { InstanceId = "c" } }, End()));

        (await PurgeAsync("a", "--dry-run")).ShouldEndWith(ExitCodes.ConditionNotMet);
        Assert.Contains("descendant", (await PurgeAsync()).ShouldSucceed().Messages, StringComparison.Ordinal);
        Assert.Equal(["a", "b", "c"], await ListIdsOfKeysAsync());

        await SaveAsync(grandchild.Turn(End()));
        (await PurgeAsync()).ShouldSucceed();
        Assert.Empty(await ListIdsOfKeysAsync());
    }

    [Fact]
    public async Task Instance_stays_while_a_descendant_cannot_be_checked()
    {
        var otherApp = $"other{_app}";
        var corrupt = StateValue.Encode(new byte[] { 0xFF });
        var hidesChild = Create("corrupt-event", isPacked: false, Child(0, "x"), Schedule(1), Complete(1)).Turn(End());
        await SaveAsync(hidesChild);
        await store.Client().OverwriteAsync(hidesChild.KeyOf(2), corrupt);
        await store.Client().OverwriteAsync(Create("unreadable", isPacked: false).Id.MetadataKey, corrupt);
        await SaveAsync(new("ended", appId: otherApp, events: [End()]));
        await SaveAsync(Create("of-unreadable", isPacked: true, Child(0, "unreadable"), End()));
        await SaveAsync(Create("of-invisible", isPacked: true, Child(0, "x", otherApp), End()));
        await SaveAsync(Create("of-reported", isPacked: true, Child(0, "x", otherApp), Complete(0), End()));
        await SaveAsync(Create("of-ended", isPacked: true, Child(0, "ended", otherApp), End()));

        Assert.Contains("descendant", (await PurgeAsync()).ShouldSucceed().Messages, StringComparison.Ordinal);

        Assert.Equal(["corrupt-event", "of-invisible", "of-unreadable", "unreadable"], await ListIdsOfKeysAsync());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Long_history_and_the_rest_of_an_interrupted_purge_are_removed()
    {
        var events = Enumerable.Range(0, StaleEntries.DeletesPerPart).Select(_ => Raise("go"));
        await SaveAsync(Create("long", isPacked: false, [.. events, End()]));
        var interrupted = Create("interrupted", isPacked: false);
        await store.Client().OverwriteAsync(interrupted.KeyOf(7), 1);
        await store.Client().OverwriteAsync(interrupted.Id.MetadataKey, StateValue.Encode(ReadOnlyMemory<byte>.Empty));

        (await PurgeAsync()).ShouldSucceed();

        Assert.Empty(await ListIdsOfKeysAsync());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Too_large_instances_name_the_way_out_which_spares_those_that_may_still_run()
    {
        var half = new string('x', 2 * 1024 * 1024);
        var stall = new ExecutionStalledEvent
        {
            Reason = StalledReason.PayloadSizeExceeded,
            Description = "Too large; increase daprd --max-body-size and restart to resume",
        };
        await SaveAsync(MakeRecent(Create("stalled", isPacked: true, new HistoryEvent { ExecutionStalled = stall })));
        await SaveAsync(Create("outdated", isPacked: true, new HistoryEvent { ExecutionStalled = new() }));
        await SaveAsync(Create("stuck", isPacked: true, Schedule(0, input: half), Schedule(1, input: half)));
        await SaveAsync(MakeRecent(Create("active", isPacked: false, Schedule(0, input: half), Schedule(1, input: half))));
        await SaveAsync(Create("small", isPacked: true));
        var flooded = Create("flooded", isPacked: false, Schedule(0, input: half));
        var lengths = new BackendWorkflowStateMetadata { Generation = 1, HistoryLength = 3, InboxLength = 1 };
        await SaveAsync(flooded);
        await store.Client().ExtendLimits().OverwriteAsync(flooded.Id.KeyPrefix + WorkflowKey.InboxName(0), ToStored(Complete(0, half)));
        await store.Client().OverwriteAsync(flooded.Id.MetadataKey, ToStored(lengths));
        foreach (var id in new[] { "stalled", "stuck", "flooded" })
        {
            var shown = (await _tool.RunAsync("workflows", "show", id, "--app", _app)).ShouldSucceed();
            Assert.Contains("--too-large", shown.Messages, StringComparison.Ordinal);
            Assert.DoesNotContain("increase", shown.Output, StringComparison.Ordinal);
        }

        (await PurgeAsync("--too-large")).ShouldEndWith(ExitCodes.BadArguments);
        foreach (var id in await ListIdsOfKeysAsync())
        {
            (await PurgeAsync(id)).ShouldEndWith(ExitCodes.ConditionNotMet);
            await PurgeAsync(id, "--too-large");
        }

        Assert.Equal(["active", "outdated", "small"], await ListIdsOfKeysAsync());
    }

    public void Dispose() => _tool.Dispose();

    private static HistoryEvent Child(int taskId, string id, string appId = "") =>
        new() { EventId = taskId, ChildWorkflowInstanceCreated = new() { InstanceId = id }, Router = new() { TargetAppID = appId } };

    private static TestWorkflow MakeRecent(TestWorkflow workflow)
    {
        workflow.History[^1].Timestamp = Timestamp.FromDateTimeOffset(DateTimeOffset.UtcNow);
        return workflow;
    }

    private TestWorkflow Create(string id, bool isPacked, params HistoryEvent[] events) =>
        new(id, appId: _app, events: events) { IsPacked = isPacked };

    private Task<ToolResult> PurgeAsync(params string[] options) =>
        _tool.RunAsync(["workflows", "purge", "--app", _app, "--yes", .. options]);

    private ValueTask<List<string>> ListIdsOfKeysAsync() =>
        store.Client().ListAsync(_app).Select(key => ((WorkflowKey)DaprKey.Parse(key)!).Instance.InstanceId).Distinct().ToListAsync();

    private async Task SaveAsync(TestWorkflow workflow)
    {
        var transaction = new KeyTransaction();
        foreach (var (key, value) in workflow.Save())
        {
            transaction.Overwrite(key, value!.Value);
        }

        await store.Client().ExtendLimits().TransactAsync(transaction);
    }
}
