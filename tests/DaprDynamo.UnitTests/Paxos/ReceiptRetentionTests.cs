using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Paxos;

public class ReceiptRetentionTests
{
    private const int DayMs = 24 * 60 * 60 * 1000;

    [Fact]
    public async Task Request_outcomes_past_their_retention_are_deleted_within_an_hour_of_startup()
    {
        var time = new FakeTimeProvider();
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        await using var store = new MemoryRecordStore(new PartitionSpace(1));
        await store.Receipts.AddAsync(
            [new(1, Receipt.WithUnknownOutcome(1), nowMs - (9L * DayMs)), new(1, Receipt.WithUnknownOutcome(2), nowMs - (7L * DayMs))],
            CancellationToken.None);
        using var stopping = new CancellationTokenSource();
        var retention = new ReceiptRetention(store.Receipts, new() { ReceiptRetentionMs = 7 * DayMs }, time, NullLogger.Instance);
        var running = retention.RunAsync(new("receipts", time), stopping.Token);

        time.Advance(TimeSpan.FromHours(1));
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        var remaining = await store.Receipts.ReadPageAsync(default, ulong.MaxValue, limit: 10, CancellationToken.None);
        Assert.Equal(2UL, Assert.Single(remaining).Receipt.RequestId);
    }
}
