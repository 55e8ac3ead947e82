using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Storage;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

internal enum PreviousRun
{
    None,
    Stopped,
    Killed,
}

/// <summary>The start of a node, after which its data directory must open with all its keys.</summary>
internal sealed class NodeStartScenario(PreviousRun previous) : FaultScenario
{
    private const int PartitionCount = 16;

    /// <summary>
    /// SQLite ignores a failed flush of the directory, which the store repeats, and opens a file for reading only if it cannot write it.
    /// Background work, such as the search for corrupt records, repeats a failed read. A node that cannot renew its identity
    /// warns and keeps the earlier one, because it must still serve reads from a full disk.
    /// </summary>
    public override string DispensableOperations =>
        base.DispensableOperations + @"|^((open|flush) \.(/new)?|open \S+-(wal|shm)|read \S+) by SQLite$|^\w+ \S*/store\.identity\.new";

    public override async Task PrepareAsync(string folder)
    {
        if (previous == PreviousRun.None)
        {
            return;
        }

        using var original = new TempFolder();
        await using (var node = await TestNode.StartAsync(SettingsFor(original.Path)))
        {
            await node.WaitUntilReadyAsync();
            await SampleKeys.WriteAsync(node);
            if (previous == PreviousRun.Killed)
            {
                // Closing a copied file would release the locks that SQLite holds in this process.
                await using var copy = ChildProcess.StartProgram("cp", "cp", [.. Directory.GetFiles(original.Path), folder], folder);
                Assert.Equal(0, await copy.WaitForExitAsync());
                return;
            }
        }

        FaultSweep.Copy(original.Path, folder);
    }

    public override async Task<FaultOutcome> RunAsync(string folder, FaultInjector faults)
    {
        var data = previous == PreviousRun.None ? Path.Combine(folder, "new") : folder;
        var outcome = await StartAsync(data, faults);

        await using var store = await SqliteRecordStore.OpenAsync(
            new() { Folder = data, ReadConnections = 1 }, new PartitionSpace(PartitionCount), TimeProvider.System, NullLogger.Instance,
            CancellationToken.None);
        foreach (var name in previous == PreviousRun.None ? [] : SampleKeys.Names)
        {
            Assert.NotNull(await store.ReadAsync(Key.FromText(name), CancellationToken.None));
        }

        return outcome;
    }

    private static Dictionary<string, string?> SettingsFor(string folder) => new(StringComparer.Ordinal)
    {
        ["Dynamo:NodeId"] = "node-1",
        ["Dynamo:Storage"] = null,
        ["Dynamo:Partitions"] = $"{PartitionCount}",
        ["Dynamo:DataDirectory"] = folder,
    };

    private static async Task<FaultOutcome> StartAsync(string folder, FaultInjector faults)
    {
        await using var node = TestNode.Build(SettingsFor(folder));
        var failure = await faults.RunAsync(async () => await Record.ExceptionAsync(node.StartAsync));
        if (failure is null)
        {
            return new(IsSuccess: true, node.Output(lines: 100));
        }

        var recognized = NodeStartupFailure.Recognize(failure);
        Assert.True(recognized is not null, $"Prints a stack trace: {failure}");
        return new(IsSuccess: false, recognized.Message);
    }
}
