using System.Security.Cryptography;
using System.Text;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Workflows;
using Xunit;
using static DaprDynamo.IntegrationTests.StateStore.WorkflowApi;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Has real sidecars do more than append to a history, in both layouts. A restart makes a sidecar load its saves.</summary>
[Trait("Tier", "Release")]
public sealed class DaprLayoutTests(DaprStateFixture dapr) : IClassFixture<DaprStateFixture>
{
    // Two or three results fill a head.
    private const int Size = 700;

    private readonly string _id = Guid.NewGuid().ToString("N");

    [Theory]
    [MemberData(nameof(WorkflowApi.SdksAndLayouts), MemberType = typeof(WorkflowApi))]
    public async Task Continued_restarted_and_purged_instances_leave_no_stray_keys(string sdk, bool isPacked)
    {
        await using var app = await dapr.StartApplicationAsync(Command(sdk), isPacked: isPacked);
        await ContinueAndReloadAsync(app, isPacked);

        await RunAsync(app, steps: 1, isPacked);

        (await dapr.RunToolAsync("workflows", "purge", _id, "--yes")).ShouldSucceed();
        Assert.Empty(await dapr.Stored.ReadAsync(_id));
        await RunAsync(app, steps: 5, isPacked);

        await app.SendAsync($"{_id}/purge");
        Assert.Empty(await dapr.Stored.ReadAsync(_id));
        if (sdk == RecordedWorkflows.JavaScript)
        {
            // This SDK gives activities no execution ID, so for a minute Dapr 1.18.3 drops them as duplicates of the purged instance's.
            await app.KillAndRestartAppAndSidecarAsync();
        }

        await RunAsync(app, steps: 2, isPacked);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rerun_from_a_late_step_completes_as_a_new_instance(bool isPacked)
    {
        await using var app = await dapr.StartApplicationAsync(Command(), isPacked: isPacked);
        await RunAsync(app, steps: 8, isPacked);

        using var rerun = await app.Http.PostAsync($"/reruns/{_id}?eventId=6", null);

        Assert.True(rerun.IsSuccessStatusCode, app.Output());
        await ExpectStoredResultAsync(app, await rerun.Content.ReadAsStringAsync(), 8 * Size, isPacked);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Signed_histories_pass_the_verification_of_a_restarted_sidecar(bool isPacked)
    {
        await using var app = await dapr.StartApplicationAsync(Command(), isPacked: isPacked, options: new() { SignsHistories = true });
        var parent = $"{_id}-parent";
        await app.StartWorkflowAsync(parent, new { item = "milk", needsApproval = true }, "OrderWorkflow");
        await app.WaitForAsync(parent, static report => report.CustomStatus is not null);

        await ContinueAndReloadAsync(app, isPacked);
        await app.SendAsync($"{parent}/raiseEvent/approval");
        await app.WaitForAsync(parent, "COMPLETED");

        var names = (await dapr.Stored.ReadAsync(parent))
            .SelectMany(key => PackedCodec.Decode(key.Value.Value)?.Entries.Keys.Select(slot => $"{slot}") ?? [key.Key]);
        Assert.Superset(new HashSet<string> { "signature-000000", "sigcert-000000", "ext-sigcert-000000" }, names.ToHashSet());
        await app.SendAsync($"{parent}/purge");
        Assert.Empty(await dapr.Stored.ReadAsync(parent));
    }

    // Dapr 1.18.3 encrypts only the values of its state API, so workflows stay readable.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Workflows_run_in_a_component_with_an_encryption_key(bool isPacked)
    {
        const string Secret = "a plain text";
        await using var app = await dapr.StartApplicationAsync(
            Command(),
            [StateSidecar.Component("secrets", "secretstores.local.env", "")],
            isPacked: isPacked,
            options: new() { SidecarVariables = new Dictionary<string, string> { ["KEY"] = RandomNumberGenerator.GetHexString(32) } },
            moreEntries: "    - {name: primaryEncryptionKey, secretKeyRef: {name: KEY, key: KEY}}\nauth: {secretStore: secrets}");
        using var state = new StringContent($$"""[{"key":"{{_id}}","value":"{{Secret}}"}]""", Encoding.UTF8, "application/json");
        using var saved = await app.Http.PostAsync(new Uri(app.Sidecar.HttpAddress, $"/v1.0/state/{IStateApi.Store}"), state);
        var stored = (await dapr.RunToolAsync("get", $"{StateSidecar.AppId}||{_id}")).ShouldSucceed();
        Assert.DoesNotContain(Secret, stored.Output, StringComparison.Ordinal);

        await ContinueAndReloadAsync(app, isPacked);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Workflows_complete_under_a_retry_policy_when_the_state_store_is_killed(bool isPacked)
    {
        const int Steps = 20;
        const string Policy = """
            apiVersion: dapr.io/v1alpha1
            kind: Resiliency
            metadata: {name: state}
            spec:
              policies: {retries: {often: {policy: constant, duration: 500ms, maxRetries: 20}}}
              targets: {components: {statestore: {outbound: {retry: often}}}}
            """;
        await using var app = await dapr.StartApplicationAsync(Command(), [Policy], isPacked: isPacked);
        string[] ids = [.. Enumerable.Range(0, 8).Select(number => $"{_id}-{number}")];
        await Task.WhenAll(ids.Select(id => app.StartWorkflowAsync(id, new { Steps, Size })));

        await dapr.KillAndRestartStateStoreAsync();

        await Task.WhenAll(ids.Select(id => ExpectStoredResultAsync(app, id, Steps * Size, isPacked)));
    }

    // 'dapr workflow list' and 'purge --all' make this call. The manual quotes the error, so that a search finds our commands.
    [Fact]
    public async Task Listing_instances_through_Dapr_fails_with_the_error_that_the_manual_quotes()
    {
        await using var app = await dapr.StartApplicationAsync(Command());
        await RunAsync(app, steps: 1, isPacked: true);

        using var list = await app.Http.GetAsync("/instances");

        await Poll.UntilAsync(() => app.App.Output.Contains("state store *state.grpcStateStore does not support listing keys"), app.Output);
    }

    // Each sidecar has a placement service of its own, so both believe that they own every instance.
    [Fact]
    public async Task Racing_state_stores_lose_no_event_and_keep_each_instance_in_one_layout()
    {
        using var sockets = new TempFolder();
        await using var store = await StateStoreProcess.StartAsync(sockets.Path);
        await using var packing = await dapr.StartApplicationAsync(Command());
        await using var other = await dapr.StartApplicationAsync(Command(), isPacked: false, socketsFolder: sockets.Path);

        await Task.WhenAll(TakeTurnsAsync(packing, other, isPacked: true), TakeTurnsAsync(other, packing, isPacked: false));

        // Dapr creates an instance without an ETag, so only the state stores can keep the layouts apart.
        foreach (var id in Enumerable.Range(0, 20).Select(number => $"{_id}-{number}"))
        {
            var errors = await Task.WhenAll(packing.TryStartAsync(id, new { }), other.TryStartAsync(id, new { }));
            Assert.Contains(errors, static error => error is null);
            await Poll.ForValueAsync(() => dapr.Stored.SummarizeAsync(id), summary => summary?.End is not null, $"{id} does not end.");
            await dapr.Stored.AssertNoStrayKeysAsync(id);
        }
    }

    /// <summary>
    /// Raises events through alternating sidecars, so that each saves from an outdated copy. They do not overlap, because Dapr reads its
    /// new ETag after a save, and could adopt that of the other sidecar's save with any store.
    /// </summary>
    private async Task TakeTurnsAsync(DaprApplication creator, DaprApplication rival, bool isPacked)
    {
        const int Events = 8;
        var (id, sum) = ($"{_id}-{isPacked}", 4 * Size);
        await creator.StartWorkflowAsync(id, new { Steps = 4, Size, Events });
        var app = creator;
        for (var turn = 0; turn < Events; turn++)
        {
            await app.WaitForSumAsync(id, sum);
            app = app == creator ? rival : creator;
            var number = 1 << turn;
            await Poll.ForValueAsync(() => app.TrySendAsync($"{id}/raiseEvent/add", number), error => error is null, "The event fails.");
            sum += number;
        }

        await ExpectStoredResultAsync(app, id, sum, isPacked);
    }

    /// <summary>Runs executions of 8 and then 4 steps, and finishes the second in a restarted sidecar.</summary>
    private async Task ContinueAndReloadAsync(DaprApplication app, bool isPacked)
    {
        await app.StartWorkflowAsync(_id, new { Steps = 8, Size, Repeats = 1, Events = 1 });
        await app.WaitForSumAsync(_id, 4 * Size);
        Assert.Equal(isPacked, await dapr.Stored.AssertNoStrayKeysAsync(_id) is { Segments.Length: > 0 });

        await app.KillAndRestartAppAndSidecarAsync();
        await app.WaitForSumAsync(_id, 4 * Size);
        await app.SendAsync($"{_id}/raiseEvent/add", 1);
        await ExpectStoredResultAsync(app, _id, (4 * Size) + 1, isPacked);
    }

    private async Task RunAsync(DaprApplication app, int steps, bool isPacked)
    {
        await app.StartWorkflowAsync(_id, new { steps, Size });
        await ExpectStoredResultAsync(app, _id, steps * Size, isPacked);
    }

    private async Task ExpectStoredResultAsync(DaprApplication app, string id, int result, bool isPacked)
    {
        await app.ExpectResultAsync(id, result);
        Assert.Equal(isPacked, await dapr.Stored.AssertNoStrayKeysAsync(id) is not null);
        await WorkflowAssertions.MatchDaprAsync(dapr.Stored.Source, [await app.ReportAsync(id)]);
    }
}
