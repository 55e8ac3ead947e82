using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.CrashWriter;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>A read, a write and the shutdown of an open store. An acknowledged write must be there at the next start.</summary>
internal sealed class RunningStoreScenario : FaultScenario
{
    private static readonly Key Earlier = Key.FromText("earlier");
    private static readonly Key Later = Key.FromText("later");

    /// <summary>The store has two ways to make a write durable, and leaves to the next start what it cannot do at its shutdown.</summary>
    public override string DispensableOperations => "";

    public override async Task PrepareAsync(string folder)
    {
        await using var store = await OpenAsync(folder);
        await WriteAsync(store, Earlier);
    }

    public override async Task<FaultOutcome> RunAsync(string folder, FaultInjector faults)
    {
        var store = await OpenAsync(folder);
        var failure = await faults.RunAsync(async () => await Record.ExceptionAsync(async () =>
        {
            await using (store)
            {
                Assert.NotNull(await store.ReadAsync(Earlier, CancellationToken.None));
                await WriteAsync(store, Later);
            }
        }));

        Assert.True(failure is null or StoreException, $"Throws {failure}");
        await using var reopened = await OpenAsync(folder);
        Assert.NotNull(await reopened.ReadAsync(Earlier, CancellationToken.None));
        Assert.True(failure is not null || await reopened.ReadAsync(Later, CancellationToken.None) is not null, "Loses a write.");
        return new(IsSuccess: failure is null, failure?.Message ?? "");
    }

    private static Task<SqliteRecordStore> OpenAsync(string folder) => SqliteRecordStore.OpenAsync(
        new() { Folder = folder, ReadConnections = 1 }, CrashRecords.Space, TimeProvider.System, NullLogger.Instance,
        CancellationToken.None);

    private static async Task WriteAsync(SqliteRecordStore store, Key key) =>
        await store.ChangeAsync(key, CrashRecords.NextWrite(key, store.StorageGeneration), CancellationToken.None);
}
