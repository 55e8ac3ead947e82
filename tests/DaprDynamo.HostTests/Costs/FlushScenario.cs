using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Storage;
using Xunit;

namespace DaprDynamo.HostTests.Costs;

/// <summary>
/// Measures the deferred part of a write on one replica: the copy from the write-ahead log into the database, which closing the store
/// forces.
/// </summary>
internal static class FlushScenario
{
    private const int KeyCount = 2_000;
    private const int SampleCount = 3;

    internal static IEnumerable<CostRow> Measure(CostMeter meter)
    {
        using var folder = new TempFolder();
        var cost = meter.MeasureTypical(SampleCount, () => FillStoreAsync(meter, Path.Combine(folder.Path, Path.GetRandomFileName())));
        yield return new("Flush of 2,000 keys into one database", cost);
    }

    private static async Task<Func<Task>> FillStoreAsync(CostMeter meter, string folder)
    {
        var store = meter.OpenStore(new SqliteStoreOptions { Folder = folder }, new PartitionSpace(new NodeOptions().Partitions));
        var write = StoreSamples.Write(OperationScenarios.Value);
        var records = await Task.WhenAll(Enumerable.Range(0, KeyCount)
            .Select(number => store.ChangeAsync(Key.FromText($"key/{number:00000}"), write, CancellationToken.None).AsTask()));
        Assert.All(records, Assert.NotNull);
        return () => store.DisposeAsync().AsTask();
    }
}
