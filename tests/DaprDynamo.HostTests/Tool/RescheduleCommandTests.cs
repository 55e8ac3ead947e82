using Dapr.DurableTask.Protobuf;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.HostTests.Client;
using DaprDynamo.TestKit.Workflows;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Google.Protobuf.WellKnownTypes;
using Xunit;
using static DaprDynamo.TestKit.Workflows.TestWorkflow;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Which events <c>workflows reschedule</c> replaces. <c>DaprRestoreTests</c> shows the effect on a real sidecar.</summary>
public sealed class RescheduleCommandTests(RunningStore store) : IClassFixture<RunningStore>, IDisposable
{
    private static readonly Timestamp Tomorrow = Timestamp.FromDateTimeOffset(DateTimeOffset.UtcNow.AddDays(1));

    private readonly ToolRun _tool = new([(ClusterConnectionSettings.AddressVariable, store.Address.ToString())]);
    private readonly string _app = $"app{Guid.NewGuid():N}";
    private WorkflowPacker? _packer;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Only_activities_and_timers_without_a_result_are_replaced_and_only_once(bool isPacked)
    {
        _packer = isPacked ? new() : null;
        var never = Timestamp.FromDateTimeOffset(DateTimeOffset.MaxValue);
        var workflow = Create(
            "a b/'c",
            Schedule(0),
            Schedule(1),
            Schedule(2),
            new() { EventId = 3, TimerCreated = new() { FireAt = Tomorrow } },
            new() { EventId = 4, TimerCreated = new() { FireAt = never, ExternalEvent = new() { Name = "go" } } },
            new() { EventId = 5, ChildWorkflowInstanceCreated = new() { InstanceId = "child" } });
        await SaveAsync(workflow.Turn(Complete(0)), inbox: Complete(2));
        var finished = Create("finished", Schedule(0), End());
        await SaveAsync(finished);

        var first = (await RescheduleAsync("--json")).ShouldSucceed();
        var second = (await RescheduleAsync()).ShouldSucceed();

        Assert.Equal(2, first.Json.GetProperty("steps").GetInt32());
        Assert.Equal("a%20b%2F%27c", second.Output.Trim());
        Assert.Equal([1, 3], await FindReplacedTasksAsync(workflow));
        Assert.Empty(await FindReplacedTasksAsync(finished));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Suspended_instance_is_rescheduled_but_not_listed_for_resuming()
    {
        var suspended = Create("suspended", Schedule(0)).Turn(Suspend());
        await SaveAsync(suspended);
        await SaveAsync(Create("suspending"), inbox: Suspend());
        await SaveAsync(Create("resuming").Turn(Suspend()), inbox: Resume());
        await SaveAsync(Create("terminating").Turn(Suspend()), inbox: new HistoryEvent { ExecutionTerminated = new() });

        var result = (await RescheduleAsync()).ShouldSucceed();

        Assert.Equal(["resuming", "terminating"], result.Output.Split().Where(id => id.Length > 0));
        Assert.Equal([0], await FindReplacedTasksAsync(suspended));
    }

    [Fact]
    public async Task Activity_whose_result_precedes_its_record_is_not_replaced()
    {
        var workflow = Create("early", Complete(0), Schedule(0), Schedule(1));
        await SaveAsync(workflow);

        (await RescheduleAsync()).ShouldSucceed();

        Assert.Equal([1], await FindReplacedTasksAsync(workflow));
    }

    [Fact]
    public async Task Signed_torn_and_delayed_instances_are_reported_and_hold_up_no_other()
    {
        TestWorkflow[] untouched = [Create("signed", Schedule(0)), Create("torn", Schedule(0))];
        await SaveAsync(untouched[0]);
        await store.Client().OverwriteAsync($"{untouched[0].Id.KeyPrefix}signature-000000", 1);
        await SaveAsync(untouched[1], inbox: Raise("go"));
        await store.Client().DeleteAsync(untouched[1].Id.KeyPrefix + WorkflowKey.InboxName(0));
        var start = new HistoryEvent { ExecutionStarted = new() { Name = "Order", ScheduledStartTimestamp = Tomorrow } };
        await SaveInboxAsync(Create("delayed").Id, historyLength: 0, start);
        await SaveAsync(Create("whole", Schedule(0)));

        var result = (await RescheduleAsync()).ShouldEndWith(ExitCodes.Failed);

        Assert.Equal("whole", result.Output.Trim());
        Assert.All(["signed", "torn", "delayed"], id => Assert.Contains(id, result.Messages, StringComparison.Ordinal));
        Assert.All(await Task.WhenAll(untouched.Select(FindReplacedTasksAsync)), Assert.Empty);
    }

    [Fact]
    public async Task Nothing_changes_in_another_namespace_or_without_confirmation()
    {
        var workflow = Create("a", Schedule(0));
        await SaveAsync(workflow);

        (await RescheduleAsync("--namespace", "other")).ShouldEndWith(ExitCodes.NotFound);
        (await _tool.RunAsync("workflows", "reschedule", _app)).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Empty(await FindReplacedTasksAsync(workflow));
    }

    public void Dispose() => _tool.Dispose();

    private TestWorkflow Create(string id, params HistoryEvent[] events) => new(id, appId: _app, events: events);

    private Task<ToolResult> RescheduleAsync(params string[] options) =>
        _tool.RunAsync(["workflows", "reschedule", _app, "--yes", .. options]);

    private async Task SaveAsync(TestWorkflow workflow, HistoryEvent? inbox = null)
    {
        await WriteAsync(workflow.Save());
        if (inbox is not null)
        {
            await SaveInboxAsync(workflow.Id, workflow.History.Count, inbox);
        }
    }

    private async Task SaveInboxAsync(WorkflowId id, int historyLength, HistoryEvent only)
    {
        var metadata = new BackendWorkflowStateMetadata { Generation = 1, HistoryLength = (ulong)historyLength, InboxLength = 1 };
        await WriteAsync(new() { [id.KeyPrefix + WorkflowKey.InboxName(0)] = ToStored(only), [id.MetadataKey] = ToStored(metadata) });
    }

    private async Task WriteAsync(Dictionary<string, RawJson?> writes)
    {
        foreach (var (key, value) in _packer?.Pack(writes) ?? writes)
        {
            await store.Client().OverwriteAsync(key, value!.Value);
        }
    }

    private async Task<List<int>> FindReplacedTasksAsync(TestWorkflow workflow)
    {
        var replaced = new List<int>();
        foreach (var (index, original) in workflow.History.Index())
        {
            var read = await new UnpackingSource(new ClientStateSource(store.Client()))
                .ReadAsync([workflow.KeyOf(index)], (_, entry) => entry.Value, _ => false, default);
            var stored = HistoryEvent.Parser.ParseFrom(read[0].Span);
            if (!stored.Equals(original))
            {
                Assert.Equal(new HistoryEvent { EventId = -1, Timestamp = original.Timestamp, WorkflowStarted = new() }, stored);
                replaced.Add(original.EventId);
            }
        }

        return replaced;
    }
}
