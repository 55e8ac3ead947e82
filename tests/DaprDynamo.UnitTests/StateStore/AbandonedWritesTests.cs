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

public sealed class AbandonedWritesTests
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    // As in the state store, the gate ends a cancelled call before its writes are settled.
    private static readonly LargeCallGate Gate = new(memoryBytes: 0);

    private readonly FakeTimeProvider _time = new();
    private readonly AbandonedWrites _writes;

    public AbandonedWritesTests() => _writes = new(_time) { MaxUnsettledCount = 3 };

    [Fact]
    public async Task Writes_of_one_key_run_concurrently_while_their_callers_wait()
    {
        using var first = Start("a");
        using var second = Start("a");

        Assert.True(first.IsSent && second.IsSent);
        second.Response.SetResult();
        await second.Completion.WithTimeoutAsync();
    }

    [Fact]
    public async Task Write_waits_for_every_abandoned_write_of_its_keys()
    {
        using var first = Start("a");
        using var second = Start("a");
        await first.CancelAsync();
        await second.CancelAsync();
        using var later = Start("b", "a");

        second.Response.SetResult();
        await Poll.UntilAsync(() => _writes.UnsettledCount == 1, () => "The second write is not settled.");
        using var latest = Start("a");

        Assert.False(later.IsSent || latest.IsSent);
        first.Response.SetException(StateErrors.Unavailable("Nothing was changed."));
        await Poll.UntilAsync(() => later.IsSent && latest.IsSent, () => "The later writes still wait.");
    }

    [Fact]
    public async Task Write_that_is_cancelled_while_it_waits_is_never_sent()
    {
        using var first = Start("a");
        await first.CancelAsync();
        using var retry = Start("a");
        await retry.CancelAsync();
        using var later = Start("a");

        _time.Advance(_writes.AttemptTime);

        await Poll.UntilAsync(() => later.IsSent, () => "The later write still waits.");
        Assert.False(retry.IsSent);
    }

    [Fact]
    public async Task Unknown_outcome_is_reported_only_after_the_limit()
    {
        using var call = new Call(_writes, ["a"], StateErrors.From(new DaprDynamoException("", HttpStatusCode.GatewayTimeout)));

        Assert.False(call.Completion.IsCompleted);
        _time.Advance(_writes.AttemptTime);
        var error = await Assert.ThrowsAsync<RpcException>(() => call.Completion.WithTimeoutAsync());
        Assert.Equal(StatusCode.DeadlineExceeded, error.StatusCode);
    }

    [Fact]
    public async Task Full_table_rejects_writes_until_the_abandoned_ones_are_settled()
    {
        using var first = Start("a", "a", "b");
        await first.CancelAsync();

        using var rejected = Start("c");
        var error = await Assert.ThrowsAsync<RpcException>(() => rejected.Completion);
        Assert.Equal((StatusCode.Unavailable, false), (error.StatusCode, rejected.IsSent));

        _time.Advance(_writes.AttemptTime);
        await Poll.UntilAsync(() => _writes.UnsettledCount == 0, () => "The writes are not settled.");
        using var later = Start("a");
        Assert.True(later.IsSent);
    }

    [Fact]
    public async Task Restart_waits_for_the_longer_limit_of_a_large_transaction()
    {
        using var folder = new TempFolder();
        _writes.LatestLimit = new(folder.Path, NullLogger.Instance);
        using var transaction = new Call(_writes, ["a"], extraTime: TimeSpan.FromSeconds(5));
        var restarted = new AbandonedWrites(_time) { LatestLimit = new(folder.Path, NullLogger.Instance) };
        restarted.WaitForEarlierRun();

        _time.Advance(_writes.AttemptTime + TimeSpan.FromSeconds(4));
        using var later = new Call(restarted, ["a"]);

        Assert.False(later.IsSent);
        _time.Advance(TimeSpan.FromSeconds(2));
        await Poll.UntilAsync(() => later.IsSent, () => "The later write still waits.");
    }

    private Call Start(params string[] keys) => new(_writes, keys);

    /// <summary>A call whose write makes one attempt.</summary>
    private sealed class Call : IDisposable
    {
        private readonly CancellationTokenSource _cancellation = new();
        private readonly TimeSpan _extraTime;
        private volatile bool _isSent;

        internal Call(AbandonedWrites writes, string[] keys, Exception? failure = null, TimeSpan extraTime = default)
        {
            _extraTime = extraTime;
            if (failure is not null)
            {
                Response.SetException(failure);
            }

            var deletes = Array.ConvertAll(keys, static key => StateWrite.From(new DeleteRequest { Key = key }));
            Completion = Gate.RunAsync(
                sizeBytes: 0, () => writes.RunAsync(deletes, DateTime.MaxValue, SendAsync, _cancellation.Token), _cancellation.Token);
        }

        internal Task Completion { get; }

        internal TaskCompletionSource Response { get; } = new();

        internal bool IsSent => _isSent;

        public void Dispose() => _cancellation.Dispose();

        internal async Task CancelAsync()
        {
            await _cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Completion.WithTimeoutAsync());
        }

        private Task SendAsync(WriteLimit limit, CancellationToken cancellationToken)
        {
            limit.BeginAttempt(_extraTime, RequestTimeout);
            _isSent = true;
            return Response.Task.WaitAsync(cancellationToken);
        }
    }
}
