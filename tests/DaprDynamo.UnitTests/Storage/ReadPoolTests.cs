using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Database;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

public sealed class ReadPoolTests : IDisposable
{
    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Two_reads_started_by_the_same_caller_run_concurrently()
    {
        var file = new SqliteFile(new SqliteStoreOptions { Folder = _folder.FullPath });
        using var writer = file.OpenWriter();
        await using var pool = new ReadPool([Session(), Session()], file.ExceptionFactory);
        using var both = new Barrier(2);

        var one = pool.ReadAsync(_ => both.SignalAndWait(TestTimeout.Max), CancellationToken.None);
        var other = pool.ReadAsync(_ => both.SignalAndWait(TestTimeout.Max), CancellationToken.None);

        Assert.True(await one && await other);

        ReadSession Session() => new(file.OpenReader(), OnePartition, file.ExceptionFactory);
    }
}
