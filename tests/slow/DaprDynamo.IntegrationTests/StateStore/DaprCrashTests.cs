using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>
/// Kills each process of a Dapr application while an actor, a reminder, a workflow, a purge and an outbox message are in progress. Dapr's
/// sidecar, placement and scheduler are real. Redis is only the message broker, which the outbox needs to outlive the sidecar.
/// </summary>
[Trait("Tier", "Release")]
public sealed class DaprCrashTests(DaprStateFixture dapr, ITestOutputHelper output) : IClassFixture<DaprStateFixture>
{
    private const int FanOut = 150;
    private const int TurnsPerStep = 20;

    // Dapr can hold a request for as long as it lacks a process. A new request finds the restarted one.
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(15);

    private DaprApplication _app = null!;
    private bool _isPacked;
    private int _acknowledgedTurns;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Actor_reminder_workflow_purge_and_outbox_survive_each_killed_process(bool isPacked)
    {
        var command = WorkflowApi.Command();
        _isPacked = isPacked;
        await dapr.ClearAsync();
        using var redisFolder = new TempFolder();
        var redisPort = LoopbackPorts.FindFreeRange(1);
        await using var redis = await RedisProcess.StartAsync(redisPort, redisFolder.Path);
        await using var app = _app = await dapr.StartApplicationAsync(command, OutboxComponents(redisPort), isPacked: isPacked);
        await PostUntilSuccessfulAsync("/reminders/clock");
        await StartWorkflowAsync("first");
        await FinishWorkflowAsync("first");

        using var stop = new CancellationTokenSource();
        var counter = CountAsync(stop.Token);
        try
        {
            // Dapr 1.18.3's sidecar can deadlock if it outlives the application during a workflow's turn. The application therefore dies
            // alone while its workflow waits, and together with its sidecar during the fan-out.
            await SurviveAsync("app", app.KillAndRestartAppAsync, finishedWorkflow: "first", counter, killsDuringFanOut: false);
            await SurviveAsync("pod", app.KillAndRestartAppAndSidecarAsync, finishedWorkflow: "app", counter);
            await SurviveAsync("sidecar", app.Sidecar.KillAndRestartAsync, finishedWorkflow: "pod", counter);
            await SurviveAsync("store", dapr.KillAndRestartStateStoreAsync, finishedWorkflow: "sidecar", counter);
            await SurviveAsync("node", dapr.Cluster.Nodes[0].KillAsync, finishedWorkflow: "store", counter);
            await dapr.Cluster.StartAllAsync();
            await PurgeWorkflowAsync("node");
        }
        finally
        {
            await stop.CancelAsync();
            await counter;
        }
    }

    private string[] OutboxComponents(int redisPort) =>
    [
        StateSidecar.Component("messages", "pubsub.redis", $$"""
            {name: redisHost, value: '127.0.0.1:{{redisPort}}'}, {name: processingTimeout, value: 5s}, {name: redeliverInterval, value: 1s}
            """),
        StateSidecar.Component("outbox", "state.daprdynamo", $$"""
            {name: nodes, value: '{{dapr.Cluster.Nodes[0].Address}}'}, {name: apiToken, value: {{DaprStateFixture.AppToken}}},
              {name: outboxKeyPrefix, value: '{{StateSidecar.AppId}}||'},
              {name: outboxPublishPubsub, value: messages}, {name: outboxPublishTopic, value: orders}
            """),

        // Dapr 1.18.3's Redis component drops a message whose delivery fails, so the sidecar must retry until the application is back.
        """
        apiVersion: dapr.io/v1alpha1
        kind: Resiliency
        metadata: {name: messages}
        spec:
          policies: {retries: {forever: {policy: constant, duration: 500ms, maxRetries: -1}}}
          targets: {components: {messages: {inbound: {retry: forever}}}}
        """,
    ];

    /// <summary>Starts one of each kind of work, kills a process, and checks that all work completes.</summary>
    /// <param name="name">The ID of the new workflow and of the message.</param>
    /// <param name="killAsync">Kills the process.</param>
    /// <param name="finishedWorkflow">The ID of the workflow whose purge the kill interrupts.</param>
    /// <param name="counter">The task that increments the counter.</param>
    /// <param name="killsDuringFanOut">False to wait until the new workflow's activities have finished.</param>
    private async Task SurviveAsync(string name, Func<Task> killAsync, string finishedWorkflow, Task counter, bool killsDuringFanOut = true)
    {
        await StartWorkflowAsync(name);
        if (!killsDuringFanOut)
        {
            await WaitForActivitiesAsync(name);
        }

        // The sidecar waits for a second before it forwards a message, so the kill comes first.
        await PostUntilSuccessfulAsync($"/orders/{name}");
        var purge = TryPostAsync($"/fan-outs/{finishedWorkflow}/purge");
        await killAsync();
        await purge;

        var turns = Volatile.Read(ref _acknowledgedTurns);
        await WaitAsync(() => new(counter.IsCompleted || Volatile.Read(ref _acknowledgedTurns) >= turns + TurnsPerStep), "turns");
        var reminders = await CountRemindersAsync();
        await WaitAsync(async () => await CountRemindersAsync() > reminders, "a reminder");
        await WaitAsync(async () => await TrySendAsync(HttpMethod.Get, $"/messages/{name}") == "true", "the message");
        await FinishWorkflowAsync(name);
        await PurgeWorkflowAsync(finishedWorkflow);
        output.WriteLine($"Survived the kill of the {name}: {_acknowledgedTurns} turns and {reminders} reminders so far.");
    }

    /// <summary>Increments three keys in each actor turn, and checks every result against the previous one.</summary>
    private async Task CountAsync(CancellationToken stop)
    {
        var previous = 0;
        var unknownOutcomes = 0;
        while (!stop.IsCancellationRequested)
        {
            string? body = null;
            await WaitAsync(
                async () =>
                {
                    body = await TryPostAsync("/counters/turns?keys=3");
                    unknownOutcomes += body is null ? 1 : 0;
                    return body is not null;
                },
                "a turn");
            var count = Assert.Single(JsonSerializer.Deserialize<int[]>(body!)!.Distinct());
            var turns = Interlocked.Increment(ref _acknowledgedTurns);

            // A lower count means a lost turn, and a higher one a turn that was applied twice.
            Assert.InRange(count, previous + 1, turns + unknownOutcomes);
            previous = count;
        }
    }

    private async Task<int> CountRemindersAsync() =>
        int.Parse(await SendUntilSuccessfulAsync(HttpMethod.Get, "/reminders/clock"), CultureInfo.InvariantCulture);

    /// <summary>Starts a workflow, and waits until it has saved its fan-out, so that the activities are running.</summary>
    private async Task StartWorkflowAsync(string id)
    {
        await PostUntilSuccessfulAsync($"/fan-outs/{id}?activities={FanOut}");
        await WaitAsync(async () => (await dapr.Stored.SummarizeAsync(id))?.HistoryLength > FanOut, "the fan-out");
        await dapr.Stored.AssertLayoutAsync(_isPacked, id);
    }

    private Task WaitForActivitiesAsync(string id) =>
        WaitAsync(async () => await TrySendAsync(HttpMethod.Get, $"/fan-outs/{id}/is-waiting") == "true", "the activities");

    private async Task FinishWorkflowAsync(string id)
    {
        await WaitForActivitiesAsync(id);
        Assert.Equal($"{Enumerable.Range(1, FanOut).Sum()}", await PostUntilSuccessfulAsync($"/fan-outs/{id}/finish"));
    }

    // An interrupted purge that deleted only some keys would leave the others forever, because Dapr could not load the workflow again.
    private Task PurgeWorkflowAsync(string id) => WaitAsync(
        async () =>
        {
            await TryPostAsync($"/fan-outs/{id}/purge");
            return (await dapr.Stored.ReadAsync(id)).Count == 0;
        },
        "the purge");

    private Task<string> PostUntilSuccessfulAsync(string path) => SendUntilSuccessfulAsync(HttpMethod.Post, path);

    private async Task<string> SendUntilSuccessfulAsync(HttpMethod method, string path)
    {
        string? body = null;
        await WaitAsync(async () => (body = await TrySendAsync(method, path)) is not null, path);
        return body!;
    }

    private Task<string?> TryPostAsync(string path) => TrySendAsync(HttpMethod.Post, path);

    /// <returns>The response's body; null if the request failed.</returns>
    private async Task<string?> TrySendAsync(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, path);
        using var timeout = new CancellationTokenSource(AttemptTimeout);
        try
        {
            using var response = await _app.Http.SendAsync(request, timeout.Token);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>
    /// Polls for as long as long work may take. Dapr reloads a workflow's whole history once for each finished activity, and reports no
    /// progress while it does.
    /// </summary>
    private Task WaitAsync(Func<ValueTask<bool>> condition, string awaited)
    {
        var waited = Stopwatch.StartNew();
        return Poll.UntilAsync(
            condition,
            () => $"Waited for {awaited}.\n{_app.Output()}\n{dapr.Cluster.Output(10)}",
            progress: () => Math.Min(waited.Elapsed.Ticks, (TestTimeout.LongWork - TestTimeout.Max).Ticks));
    }
}
