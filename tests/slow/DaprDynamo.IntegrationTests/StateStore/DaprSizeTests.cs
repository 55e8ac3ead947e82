using DaprDynamo.DaprState.Events;
using DaprDynamo.TestKit.Processes;
using Xunit;
using static DaprDynamo.IntegrationTests.StateStore.WorkflowApi;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>The way out for a workflow that has outgrown what a real sidecar can send to its application, or load.</summary>
[Trait("Tier", "Release")]
public sealed class DaprSizeTests(DaprStateFixture dapr, ITestOutputHelper output) : IClassFixture<DaprStateFixture>
{
    private const string Limit = "4 MiB";

    private static readonly object TooLarge = new { Steps = 10, Size = 450_000 };

    private readonly string _id = Guid.NewGuid().ToString("N");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Instance_stalled_by_its_size_is_purged_and_its_ID_used_again(bool isPacked)
    {
        await using var app = await dapr.StartApplicationAsync(Command(), isPacked: isPacked);
        await app.StartWorkflowAsync(_id, TooLarge);
        await WaitForStoredAsync(WorkflowStatus.Stalled);

        await PurgeAsync(isPacked);

        // The sidecar holds a stalled instance's lock until the application disconnects.
        Assert.Contains("stalled", await app.TryStartAsync(_id, new { }), StringComparison.Ordinal);
        await app.KillAndRestartAppAsync();
        await ReuseIdAsync(app);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Instance_too_large_to_load_is_purged_and_its_ID_used_again(bool isPacked)
    {
        var options = new DaprOptions { SidecarArguments = ["--max-body-size=16Mi"] };
        await using var app = await dapr.StartApplicationAsync(Command(), isPacked: isPacked, options: options);
        await app.StartWorkflowAsync(_id, TooLarge);
        await WaitForStoredAsync(WorkflowStatus.Completed);
        await app.KillAndRestartAppAndSidecarAsync();
        output.WriteLine($"{await app.WaitForAsync(_id, static report => report.Status.Contains(Limit, StringComparison.Ordinal))}");

        await PurgeAsync(isPacked);

        await ReuseIdAsync(app);
    }

    private Task WaitForStoredAsync(WorkflowStatus status) =>
        Poll.ForValueAsync(() => dapr.Stored.SummarizeAsync(_id), summary => summary?.Status == status, $"The instance is not {status}.");

    private async Task PurgeAsync(bool isPacked)
    {
        await dapr.Stored.AssertLayoutAsync(isPacked, _id);
        var shown = (await dapr.RunToolAsync("workflows", "show", _id)).ShouldSucceed();
        Assert.Contains(Limit, shown.ToString(), StringComparison.Ordinal);

        (await dapr.RunToolAsync("workflows", "purge", _id, "--too-large", "--yes")).ShouldSucceed();
        Assert.Empty(await dapr.Stored.ReadAsync(_id));
    }

    private async Task ReuseIdAsync(DaprApplication app)
    {
        await app.StartWorkflowAsync(_id, new { Steps = 2, Size = 3 });
        await app.ExpectResultAsync(_id, 6);
    }
}
