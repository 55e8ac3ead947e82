using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using DaprDynamo.TestKit.Processes;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.StateStore;

public sealed class WriteSettlementTests
{
    private static readonly StateWrite[] Writes = [StateWrite.From(new DeleteRequest { Key = "a" })];

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Unknown_outcome_is_reported_only_when_the_write_is_settled()
    {
        var settlement = new WriteSettlement(new(_time));
        var settled = new TaskCompletionSource();

        var call = settlement.RunAsync(Writes, DateTime.MaxValue, FailAsync, CancellationToken.None);

        Assert.False(call.IsCompleted);
        settled.SetResult();
        Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<RpcException>(() => call.WithTimeoutAsync())).StatusCode);

        Task FailAsync(DateTimeOffset? deadline)
        {
            settlement.Abandoned.Add(new(["a"]), settled.Task);
            throw StateErrors.From(new DaprDynamoException("", HttpStatusCode.GatewayTimeout));
        }
    }

    [Fact]
    public async Task Restart_waits_for_the_longer_limit_of_a_large_transaction()
    {
        using var folder = new TempFolder();
        var earlier = new WriteSettlement(new(_time)) { LatestLimit = new(folder.Path, NullLogger.Instance) };
        earlier.Abandoned.OnAttempt!(AbandonedWrites.DefaultAttemptTime + TimeSpan.FromSeconds(5));
        var restarted = new WriteSettlement(new(_time)) { LatestLimit = new(folder.Path, NullLogger.Instance) };
        restarted.WaitForEarlierRun();

        _time.Advance(AbandonedWrites.DefaultAttemptTime + TimeSpan.FromSeconds(4));
        var later = restarted.RunAsync(Writes, DateTime.MaxValue, static _ => Task.CompletedTask, CancellationToken.None);

        Assert.False(later.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(2));
        await later.WithTimeoutAsync();
    }
}
