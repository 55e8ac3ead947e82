using DaprDynamo.IntegrationTests.StateStore;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using DaprDynamo.Tool.Settings;
using Xunit;
using Xunit.Abstractions;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>A state store or tool that was not upgraded cannot read packed workflows, and must not damage them.</summary>
[Trait("Check", "Release")]
public sealed class OldStateStoreTests(DaprStateFixture dapr, ITestOutputHelper output) : IClassFixture<DaprStateFixture>
{
    // The first has only a head, and the second also has segments.
    private static readonly Dictionary<string, int> SizeById = new(StringComparer.Ordinal) { ["small"] = 1, ["large"] = 3_000 };

    [Fact]
    public async Task Release_without_packing_neither_loads_nor_changes_a_packed_instance()
    {
        var command = WorkflowApi.Command();
        var tool = await ReleasedBuilds.ToolAsync(Release.Of("0.5.0"));
        await using var current = await dapr.StartApplicationAsync(command);
        foreach (var (id, size) in SizeById)
        {
            await current.StartWorkflowAsync(id, new { Steps = 1, size, Events = 1 });
            await current.WaitForSumAsync(id, size);
            await dapr.Stored.AssertLayoutAsync(isPacked: true, id);
        }

        var versions = await ReadVersionsAsync();

        await FailThroughOldStateStoreAsync(command, tool);
        await RescheduleAsync(tool);

        Assert.Equal(versions, await ReadVersionsAsync());
        foreach (var (id, size) in SizeById)
        {
            await current.SendAsync($"{id}/raiseEvent/add", 1);
            await current.ExpectResultAsync(id, size + 1);
        }
    }

    private async Task FailThroughOldStateStoreAsync(string[] command, string tool)
    {
        using var sockets = new TempFolder();
        await using var store = await StateStoreProcess.StartAsync(sockets.Path, usesTool: true, Path.GetDirectoryName(tool));
        await using var app = await dapr.StartApplicationAsync(command, isPacked: false, socketsFolder: sockets.Path);

        // A workflow that runs shows that the failures below are caused by the layout.
        await app.StartWorkflowAsync("unpacked", new { Steps = 1, Size = 1 });
        await app.ExpectResultAsync("unpacked", 1);
        foreach (var id in SizeById.Keys)
        {
            string?[] errors =
            [
                (await app.ReportAsync(id)).Status, await app.TryStartAsync(id, new { }), await app.TrySendAsync($"{id}/raiseEvent/add", 1),
                await app.TrySendAsync($"{id}/terminate"), await app.TrySendAsync($"{id}/purge"),
            ];
            output.WriteLine(string.Join('\n', errors));
            Assert.All(errors, error => Assert.Contains("unmarshal", error, StringComparison.Ordinal));
        }
    }

    private async Task RescheduleAsync(string tool)
    {
        using var folder = new TempFolder();
        var variables = dapr.ToolVariables;
        variables[SettingsFile.PathVariable] = Path.Combine(folder.Path, "config.json");
        string[] arguments = ["workflows", "reschedule", StateSidecar.AppId, "--yes"];
        await using var process = ChildProcess.Start("old tool", tool, arguments, folder.Path, variables);
        var exitCode = await process.WaitForExitAsync();
        output.WriteLine($"{process.Output}");
        Assert.NotEqual(0, exitCode);
        Assert.All(SizeById.Keys, id => Assert.Contains($"{id} was not rescheduled", $"{process.Output}", StringComparison.Ordinal));
    }

    private async Task<List<(string Name, string? ETag)>> ReadVersionsAsync()
    {
        var instances = await Task.WhenAll(SizeById.Keys.Select(dapr.Stored.ReadAsync));
        return [.. instances.SelectMany(static keys => keys.Select(static key => (key.Key, key.Value.ETag)))];
    }
}
