using System.Text.Json;
using Dapr.DurableTask.Protobuf;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Values;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Workflows;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Workflows;
using Xunit;
using static DaprDynamo.TestKit.Workflows.TestWorkflow;

namespace DaprDynamo.UnitTests.DaprState;

public sealed class WorkflowReaderTests
{
    private readonly FakeStateSource _source = new();

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Status_from_the_end_of_a_history_is_that_of_a_replay()
    {
        var random = new Random(TestSeed.Value);
        var seen = new HashSet<WorkflowStatus>();
        for (var run = 0; run < 300; run++)
        {
            var workflow = new TestWorkflow($"w{run}") { IsPacked = run % 2 == 0 };
            var expected = WorkflowStatus.Running;
            var follower = new WorkflowFollower(new(_source), workflow.Id, 0);
            for (var turn = 0; turn < 8 && expected != WorkflowStatus.Completed; turn++)
            {
                expected = AddRandomTurn(workflow, expected, random);
                _source.Apply(workflow.Save());

                var listed = (await ReadSummaryAsync(workflow.Id))!.Status;
                await follower.RefreshAsync(onProgress: null, default);

                Assert.True(
                    listed == expected || (listed == WorkflowStatus.Unfinished && expected != WorkflowStatus.Completed), $"Run {run}");
                Assert.Equal(expected, follower.Summary!.Status);
                seen.Add(listed);
            }
        }

        Assert.Equal(4, seen.Count);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Transactions_between_any_two_reads_never_show_a_false_status_or_an_error()
    {
        var random = new Random(TestSeed.Value);
        for (var run = 0; run < 1500; run++)
        {
            // Only an execution that is named "held" is ever suspended, so a mixture of two executions shows.
            var source = new FakeStateSource();
            var workflow = new TestWorkflow("w", "free") { IsPacked = run % 2 == 0 };
            source.Apply(workflow.Save());
            var odds = random.Next(2, 30);
            source.BeforeKey = () =>
            {
                var choice = random.Next(odds);
                var events = Enumerable.Range(0, random.Next(6)).Select(_ => Raise("e"));
                if (choice < 2)
                {
                    var isHeld = random.Next(2) == 0;
                    _ = choice == 0
                        ? workflow.Turn(events)
                        : workflow.ContinueAsNew(isHeld ? "held" : "free", isHeld ? [Suspend()] : events);
                    source.Apply(workflow.Save());
                }
            };

            var follower = new WorkflowFollower(new(source), workflow.Id, 0);
            await follower.RefreshAsync(onProgress: null, default);
            var listed = Assert.Single(await new WorkflowReader(source).ReadSummariesAsync([workflow.Id], 0, default));

            Assert.DoesNotContain(follower.Timeline.Steps, step => step.Kind == StepKind.UnreadableEvent);
            Assert.All([listed, follower.Summary!], summary =>
            {
                var isExact = summary is { Name: "held", HistoryLength: > 0 };
                Assert.Equal(isExact ? WorkflowStatus.Suspended : WorkflowStatus.Running, summary.Status);
            });
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Wait_times_out_even_if_its_timeout_precedes_its_record(bool isEarly)
    {
        HistoryEvent wait = new() { EventId = 0, TimerCreated = new() { ExternalEvent = new() { Name = "approval" } } };
        HistoryEvent timeout = new() { TimerFired = new() { TimerId = 0 } };
        HistoryEvent[] events = isEarly ? [timeout, wait] : [wait, timeout];

        var follower = await FollowAsync(new TestWorkflow("w").Turn([.. events, Raise("approval")]));

        Assert.Equal([StepState.TimedOut, StepState.Completed], follower.Timeline.Steps.Select(step => step.State));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Purge_at_any_moment_shows_the_instance_whole_or_not_at_all(bool isPacked)
    {
        for (var purgeAt = 1; purgeAt < 25; purgeAt++)
        {
            var source = new FakeStateSource();
            var workflow = new TestWorkflow("w", events: Schedule(0)) { IsPacked = isPacked }.Turn(Complete(0), End());
            var keys = workflow.Save();
            source.Apply(keys);
            source.BeforeKey = () => source.Apply(source.ReadCount == purgeAt ? keys.ToDictionary(it => it.Key, _ => (RawJson?)null) : []);

            var follower = new WorkflowFollower(new(source), workflow.Id, 0);
            await follower.RefreshAsync(onProgress: null, default);

            Assert.True(
                follower is { Summary: null } or { Summary.Status: WorkflowStatus.Completed, Timeline.Steps.Count: 1 }, $"{purgeAt}");
            Assert.Null(follower.Warning);
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Damaged_values_never_break_the_reader_the_decoder_or_the_tool()
    {
        var random = new Random(TestSeed.Value);
        var warningCount = 0;
        for (var run = 0; run < 1500; run++)
        {
            var (id, keys) = DamagedWorkflows.Create(random);
            var source = new FakeStateSource();
            source.Apply(keys);

            var report = await WorkflowReport.ReadAsync(new(source), id, _ => { }, default);

            Assert.Equal(StateValue.Decode(keys[id.MetadataKey]!.Value).IsEmpty, report is null);
            if (report is null)
            {
                continue;
            }

            warningCount += report.Instance.Warning is null ? 0 : 1;
            Assert.DoesNotContain(WorkflowText.Describe(report, DateTimeOffset.UtcNow), letter => letter != '\n' && char.IsControl(letter));
            var json = JsonElement.Parse(JsonOutput.ToSingleLineJson(new WorkflowDetailsJson(report, DateTimeOffset.UtcNow)));
            Assert.Equal(id.InstanceId, json.GetProperty("id").GetString());
            Assert.All(
                keys.Where(it => it.Value is not null), it => JsonElement.Parse(StateDecoder.Decode(it.Key, it.Value!.Value).Utf8.Span));
        }

        Assert.InRange(warningCount, 500, 1499);
    }

    [Fact]
    public async Task Missing_event_is_named_and_an_unknown_one_changes_nothing()
    {
        var workflow = new TestWorkflow("w", events: Schedule(0)).Turn(new HistoryEvent());
        var follower = await FollowAsync(workflow);
        Assert.Equal([StepKind.Activity, StepKind.UnknownEvent], follower.Timeline.Steps.Select(step => step.Kind));
        Assert.Equal((WorkflowStatus.Running, null), (follower.Summary!.Status, follower.Warning));

        _source.Set(workflow.KeyOf(2), null);
        follower = await FollowAsync(workflow);
        Assert.Equal(WorkflowStatus.Unreadable, follower.Summary!.Status);
        Assert.Contains("history-000002", follower.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Instance_whose_purge_is_unfinished_is_absent()
    {
        var workflow = new TestWorkflow("w");
        _source.Set(workflow.Id.MetadataKey, ToStored(new BackendWorkflowStateMetadata()));
        _source.Set(workflow.KeyOf(1), ToStored(workflow.History[1]));

        Assert.Empty(await new WorkflowReader(_source).ReadSummariesAsync([workflow.Id], 0, default));
        Assert.Empty(await new WorkflowScanner(_source).FindAsync("w", workflow.Id.App.AppId, ns: null, default));
    }

    [Fact]
    public async Task Pending_instance_gets_its_name_from_the_inbox()
    {
        var workflow = new TestWorkflow("w");
        _source.Set(workflow.Id.MetadataKey, ToStored(new BackendWorkflowStateMetadata { Generation = 1, InboxLength = 1 }));
        _source.Set(workflow.Id.KeyPrefix + WorkflowKey.InboxName(0), ToStored(workflow.History[1]));

        Assert.True(await ReadSummaryAsync(workflow.Id) is { Status: WorkflowStatus.Pending, Name: "Order", StartedAt: not null });
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Row_of_a_long_history_reads_few_events_and_a_refresh_only_the_new_ones()
    {
        const int Width = 20_000;
        var workflow = new TestWorkflow("w", events: Enumerable.Range(0, Width).Select(task => Schedule(task)))
            .Turn(Enumerable.Range(2, Width - 2).Select(task => Complete(task)));
        _source.Apply(workflow.Save());

        Assert.Equal(WorkflowStatus.Unfinished, (await ReadSummaryAsync(workflow.Id))!.Status);
        Assert.InRange(_source.ReadCount, 1, SummaryProbe.MaxTailLength + 4);

        var follower = await FollowAsync(workflow);
        Assert.Equal("activity Work (2 times)", Assert.Single(follower.Waits).Text);

        _source.Apply(workflow.Turn(Complete(0), Complete(1), End()).Save());
        var readsBefore = _source.ReadCount;
        await follower.RefreshAsync(onProgress: null, default);
        Assert.Equal((WorkflowStatus.Completed, Width), (follower.Summary!.Status, follower.Timeline.Steps.Count));
        Assert.InRange(_source.ReadCount - readsBefore, 1, 13);
    }

    [Fact]
    public async Task Huge_events_are_truncated_and_end_the_reads_at_the_limits()
    {
        var large = new string('x', 2 * 1024 * 1024);
        var workflow = new TestWorkflow("w", input: large).Turn(Enumerable.Range(0, 100).Select(task => Complete(task)));
        _source.Apply(workflow.Save());
        var stored = ToStored(Complete(0, large));
        _source.Apply(Enumerable.Range(3, 100).Select(index => KeyValuePair.Create(workflow.KeyOf(index), (RawJson?)stored)));

        await ReadSummaryAsync(workflow.Id);
        Assert.InRange(_source.ReadCount, 1, 8);

        var follower = await FollowAsync(workflow);
        Assert.Equal(new Payload("xxxxxxxxxx", large.Length), follower.Summary!.Start!.Payload);
        Assert.InRange(follower.Timeline.EventCount, 32, 45);
        Assert.NotNull(follower.Warning);
        Assert.Empty(follower.Waits);
    }

    [Theory]
    [InlineData(WorkflowKey.InboxPrefix)]
    [InlineData(WorkflowKey.SignaturePrefix)]
    public async Task Every_entry_counts_once_towards_the_load_limit(string list)
    {
        const int FittingCount = 40;
        var workflow = new TestWorkflow("w");
        var follower = await FollowAsync(workflow);
        var entry = ToStored(Complete(0, new string('x', 100 * 1024)));
        _source.Apply(Enumerable.Range(0, FittingCount + 1)
            .Select(index => KeyValuePair.Create(workflow.Id.KeyPrefix + WorkflowKey.EntryName(list, index), (RawJson?)entry)));

        for (var count = FittingCount - 1u; count <= FittingCount + 1; count++)
        {
            _source.Set(workflow.Id.MetadataKey, ToStored(new BackendWorkflowStateMetadata
            {
                Generation = 1,
                HistoryLength = (uint)workflow.History.Count,
                InboxLength = list == WorkflowKey.InboxPrefix ? count : 0,
                SignatureLength = list == WorkflowKey.SignaturePrefix ? count : 0,
            }));
            await follower.RefreshAsync(onProgress: null, default);

            Assert.Equal(count > FittingCount ? LoadLimit.Advice : null, follower.Warning);
        }
    }

    [Fact]
    public async Task Packed_execution_is_checked_without_reading_a_segment()
    {
        var workflow = new TestWorkflow("w", events: Enumerable.Range(0, 200).Select(task => Schedule(task))) { IsPacked = true };
        var keys = workflow.Save();
        _source.Apply(keys);
        var summary = await ReadSummaryAsync(workflow.Id);
        var readsBefore = _source.ReadCount;

        Assert.NotNull(await new WorkflowReader(_source).ReadInExecutionAsync(summary!, names: [], maxTextLength: 0, default));

        Assert.Contains(keys, stored => stored.Key == workflow.KeyOf(0));
        Assert.Equal(1, _source.ReadCount - readsBefore);
    }

    /// <summary>Adds a turn as Dapr does: first the incoming events, then the actions, of which a suspended workflow takes none.</summary>
    private static WorkflowStatus AddRandomTurn(TestWorkflow workflow, WorkflowStatus status, Random random)
    {
        var mayAct = status == WorkflowStatus.Running;
        List<HistoryEvent> events = [];
        for (var count = random.Next(1, 4); count > 0; count--)
        {
            var choice = random.Next(12);
            events.AddRange(choice switch
            {
                0 or 1 => [Suspend()],
                2 or 3 => [Resume()],
                4 => Enumerable.Range(0, 150).Select(_ => Raise("e")),
                _ => [Complete(random.Next(5))],
            });
            status = choice switch { 0 or 1 => WorkflowStatus.Suspended, 2 or 3 => WorkflowStatus.Running, _ => status };
            mayAct |= status == WorkflowStatus.Running;
        }

        var ends = mayAct && random.Next(10) == 0;
        var actions = Enumerable.Range(0, mayAct ? random.Next(3) : 0).Select(task => Schedule(task)).ToList();
        actions.InsertRange(random.Next(actions.Count + 1), ends ? [End()] : []);
        workflow.Turn([.. events, .. actions]);
        return ends ? WorkflowStatus.Completed : status;
    }

    private async Task<WorkflowSummary?> ReadSummaryAsync(WorkflowId id) =>
        (await new WorkflowReader(_source).ReadSummariesAsync([id], 0, default)).SingleOrDefault();

    private async Task<WorkflowFollower> FollowAsync(TestWorkflow workflow)
    {
        _source.Apply(workflow.Save());
        var follower = new WorkflowFollower(new(_source), workflow.Id, maxTextLength: 10);
        await follower.RefreshAsync(onProgress: null, default);
        return follower;
    }
}
