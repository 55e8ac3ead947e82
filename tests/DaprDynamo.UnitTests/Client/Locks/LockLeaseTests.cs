using System.Net;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.UnitTests.Client.Locks;

public sealed class LockLeaseTests : LockTest
{
    [Fact]
    public async Task Lease_is_renewed_until_it_is_disposed()
    {
        var lease = await AcquireAsync();
        await AdvanceAsync(100);

        Assert.True(lease.IsHeld);
        Assert.False(lease.CancellationToken.IsCancellationRequested);
        Assert.NotNull(Store.Value);

        await lease.DisposeAsync();
        await AdvanceAsync(100);

        Assert.False(lease.IsHeld);
        Assert.Null(Store.Value);
        Assert.Equal(11, Store.Count(LockRequest.Renew));
        Assert.Empty(Logger.Warnings());
    }

    [Fact]
    public async Task Unreferenced_lease_is_reported_once_and_stays_held()
    {
        var lost = await Task.Run(async () => (await AcquireAsync()).CancellationToken);

        await Poll.UntilAsync(
            async () =>
            {
                GC.Collect();
                await AdvanceAsync(10);
                return Logger.Warnings().Count > 0;
            },
            () => "No warning was logged.");
        await AdvanceAsync(100);

        Assert.Contains($"'{Name}'", Assert.Single(Logger.Warnings()), StringComparison.Ordinal);
        Assert.False(lost.IsCancellationRequested);
        Assert.NotNull(Store.Value);
    }

    [Theory]
    [InlineData("frozen node")]
    [InlineData("no majority")]
    [InlineData("wrong token")]
    [InlineData("sign-in page")]
    [InlineData("404 from a proxy")]
    [InlineData("disposed HttpClient")]
    public async Task Cancellation_token_of_a_lease_is_cancelled_at_its_deadline_if_renewals_fail(string cause)
    {
        var lease = await AcquireAsync();
        Store.Faults[LockRequest.Renew] = cause switch
        {
            "no majority" => FakeLockStore.Respond(503, ProblemTypes.NoMajority),
            "wrong token" => FakeLockStore.Respond(401, ProblemTypes.Unauthorized),
            "sign-in page" => (_, _) => Task.FromResult(ScriptedNodes.CreateResponse(HttpStatusCode.OK, "<html>", "text/html")),
            "404 from a proxy" => (_, _) => Task.FromResult(ScriptedNodes.ProxyError(404)),
            _ => FakeLockStore.Hang,
        };
        if (cause == "disposed HttpClient")
        {
            Http.Dispose();
        }

        await AssertCancelledAfterAsync(25, lease.CancellationToken);
        await WarnedAsync("no renewal succeeded in time");
        await lease.DisposeAsync();
    }

    [Fact]
    public async Task Lease_is_not_extended_when_a_read_only_store_skips_the_renewal()
    {
        await using var lease = await AcquireAsync();
        Store.IsReadOnly = true;

        await AssertCancelledAfterAsync(25, lease.CancellationToken);
        await WarnedAsync("Renewing the lock 'lock' failed");
    }

    [Fact]
    public async Task Lease_survives_an_outage_that_ends_before_the_deadline()
    {
        await using var lease = await AcquireAsync();
        Store.Faults[LockRequest.Renew] = FakeLockStore.Respond(503, ProblemTypes.NoMajority);
        await AdvanceAsync(23);
        Store.Faults.Clear();
        await AdvanceAsync(60);

        Assert.True(lease.IsHeld);
        await WarnedAsync("Renewing the lock 'lock' failed");
    }

    [Fact]
    public async Task Lease_deadline_is_measured_from_the_first_attempt_of_a_retried_acquire()
    {
        Store.Faults[LockRequest.Renew] = FakeLockStore.Hang;
        Store.Faults[LockRequest.Create] = LoseResponseAfter(3, LockRequest.Create);
        var acquiring = Client.AcquireLockAsync(Name, Ttl);
        await AdvanceAsync(4);
        await using var lease = await Completed(acquiring);

        Assert.Equal(2, Store.Count(LockRequest.Create));
        await AssertCancelledAfterAsync(25 - 4, lease.CancellationToken);
    }

    [Fact]
    public async Task Lease_deadline_is_measured_from_the_first_attempt_of_a_retried_renewal()
    {
        await using var lease = await AcquireAsync();
        Store.Faults[LockRequest.Renew] = LoseResponseAfter(3, LockRequest.Renew);
        await AdvanceAsync(8.4 + 4);
        Store.Faults[LockRequest.Renew] = FakeLockStore.Hang;

        Assert.Equal(2, Store.Count(LockRequest.Renew));
        await AssertCancelledAfterAsync(25 - 4, lease.CancellationToken);
    }

    [Fact]
    public async Task Renewal_that_succeeds_after_the_deadline_does_not_revive_the_lease()
    {
        await using var lease = await AcquireAsync();
        Store.Faults[LockRequest.Renew] = (execute, _) =>
        {
            // Move the clock past the lease's deadline without firing its timers, so that the renewal's response arrives after the deadline
            // but before the deadline timer fires.
            Time.TimerLag = TimeSpan.FromSeconds(17);
            return Task.FromResult(execute());
        };
        await AdvanceAsync(9);

        Assert.False(lease.IsHeld);
        Assert.True(lease.CancellationToken.IsCancellationRequested);
        Assert.Equal(1, Store.Count(LockRequest.Renew));
    }

    [Fact]
    public async Task IsHeld_is_false_after_a_pause_even_before_the_timer_fires()
    {
        await using var lease = await AcquireAsync();
        Time.TimerLag = TimeSpan.FromSeconds(25);

        Assert.False(lease.IsHeld);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(Rival)]
    public async Task Deleted_or_stolen_lock_cancels_the_lease_and_Dispose_leaves_the_key_unchanged(string? value)
    {
        var lease = await AcquireAsync();
        Store.Set(value, ttlSeconds: 60);

        await AssertCancelledAfterAsync(8.4, lease.CancellationToken);
        await lease.DisposeAsync();

        Assert.Equal(value, Store.Value);
        Assert.Contains("deleted or replaced", Assert.Single(Logger.Warnings()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lease_cancels_linked_cancellation_tokens_before_it_releases_the_lock()
    {
        var lease = await AcquireAsync();
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(lease.CancellationToken);
        var wasCancelled = false;
        Store.Faults[LockRequest.Release] = (execute, _) =>
        {
            wasCancelled = linked.IsCancellationRequested;
            return Task.FromResult(execute());
        };

        await Task.WhenAll(lease.DisposeAsync().AsTask(), lease.DisposeAsync().AsTask());
        await lease.DisposeAsync();

        Assert.True(wasCancelled);
        Assert.Equal(1, Store.Count(LockRequest.Release));
    }

    [Fact]
    public async Task Dispose_returns_without_an_exception_if_the_store_hangs()
    {
        var lease = await AcquireAsync();
        Store.Faults[LockRequest.Release] = FakeLockStore.Hang;

        var disposing = lease.DisposeAsync().AsTask();
        await Poll.UntilAsync(
            () => Store.Count(LockRequest.Release) == 1, () => $"{Store.Count(LockRequest.Release)} releases were sent.");
        await AdvanceAsync(4);

        await disposing.WithTimeoutAsync(() => "Dispose hangs.");
        await WarnedAsync("could not be released");
    }

    [Fact]
    public async Task Dispose_releases_the_lock_and_logs_a_warning_if_a_cancellation_callback_throws()
    {
        var lease = await AcquireAsync();
        lease.CancellationToken.Register(() => throw new InvalidOperationException());

        await lease.DisposeAsync();

        Assert.Null(Store.Value);
        await WarnedAsync("callback");
    }

    [Fact]
    public async Task Disposing_a_lease_releases_the_lock_even_if_a_cancellation_callback_blocks()
    {
        var lease = await AcquireAsync();
        var unblocked = new TaskCompletionSource();
        lease.CancellationToken.Register(() => unblocked.Task.Wait());

        var disposing = lease.DisposeAsync().AsTask();
        await AdvanceAsync(1);
        await disposing.WithTimeoutAsync(() => "Dispose hangs.");
        unblocked.SetResult();

        Assert.Null(Store.Value);
    }

    [Fact]
    public async Task Lease_works_behind_a_proxy_that_weakens_ETags()
    {
        Store.Faults[LockRequest.Create] = Store.Faults[LockRequest.Renew] = (execute, _) =>
        {
            var response = execute();
            response.Headers.ETag = new(response.Headers.ETag!.Tag, isWeak: true);
            return Task.FromResult(response);
        };
        var lease = await AcquireAsync();
        await AdvanceAsync(60);

        Assert.True(lease.IsHeld);
        await lease.DisposeAsync();
        Assert.Null(Store.Value);
    }

    private Fault LoseResponseAfter(int seconds, LockRequest kind) => async (execute, cancellationToken) =>
    {
        Store.Faults.TryRemove(kind, out _);
        execute().Dispose();
        await Task.Delay(TimeSpan.FromSeconds(seconds), Time, cancellationToken).ConfigureAwait(false);
        return ScriptedNodes.LoseResponse();
    };

    private async Task AssertCancelledAfterAsync(double seconds, CancellationToken token)
    {
        await AdvanceAsync(seconds - 0.1);
        Assert.False(token.IsCancellationRequested);
        await AdvanceAsync(0.1);
        Assert.True(token.IsCancellationRequested);
    }
}
