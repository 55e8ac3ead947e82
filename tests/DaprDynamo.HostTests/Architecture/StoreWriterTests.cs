using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage;
using Xunit;

namespace DaprDynamo.HostTests.Architecture;

public class StoreWriterTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public void Only_the_designated_classes_call_the_write_methods_of_the_record_store()
    {
        string[] changes =
        [
            nameof(IRecordStore.ChangeAsync), nameof(IRecordStore.ChangeRegisterAsync), nameof(IRecordStore.ChangeRegistersAsync),
            nameof(IRecordStore.ChangeSeparatelyAsync), nameof(IRecordStore.ReplaceCorruptAsync),
        ];

        // The stores call only themselves, to split a group of changes.
        Type[] callers = [typeof(IRecordStore), typeof(LocalRecords), typeof(MonitoredStore), typeof(SqliteRecordStore)];

        Assert.Equal(callers.Select(type => type.FullName), TypeDependency.CallersOf(typeof(IRecordStore), changes));
    }
}
