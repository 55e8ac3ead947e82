using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.UnitTests.Client.Locks;

public sealed class LockAcquisitionTests : LockTest
{
    [Fact]
    public async Task TryAcquire_returns_null_while_the_lock_is_held_even_by_the_same_client()
    {
        await using var first = await Client.TryAcquireLockAsync(Name, Ttl);

        Assert.Equal(Name, first?.Name);
        Assert.Null(await Client.TryAcquireLockAsync(Name, Ttl));
    }

    [Fact]
    public async Task TryAcquire_returns_null_if_a_rival_wins_between_the_read_and_the_create()
    {
        Store.Faults[LockRequest.Create] = (execute, _) =>
        {
            Store.Set(Rival, ttlSeconds: 60);
            return Task.FromResult(execute());
        };

        Assert.Null(await Client.TryAcquireLockAsync(Name, Ttl));
        Assert.Equal(Rival, Store.Value);
    }

    [Fact]
    public async Task Waiter_long_polls_and_acquires_as_soon_as_the_lock_is_released()
    {
        Store.Set(Rival, ttlSeconds: 3600);
        var acquiring = Client.AcquireLockAsync(Name, Ttl);
        await AdvanceAsync(2);
        Assert.False(acquiring.IsCompleted);

        Store.Set(null);
        await using var lease = await Completed(acquiring);

        Assert.True(lease.IsHeld);
        Assert.Equal((1, 2, 1), (Store.Count(LockRequest.Wait), Store.Count(LockRequest.Read), Store.Count(LockRequest.Create)));
    }

    [Theory]
    [InlineData(2, 3)]
    [InlineData(3600, 11)]
    public async Task Acquire_retries_a_hung_long_poll_after_the_lock_expiry_or_the_poll_interval(int rivalTtl, int seconds)
    {
        Store.Set(Rival, rivalTtl);
        Store.Faults[LockRequest.Wait] = FakeLockStore.Hang;
        var acquiring = Client.AcquireLockAsync(Name, Ttl);
        Store.Set(null);

        await AdvanceAsync(seconds);

        await using var lease = await Completed(acquiring);
        Assert.True(lease.IsHeld);
    }

    [Theory]
    [InlineData(503, ProblemTypes.NotSupportedYet)]
    [InlineData(410, ProblemTypes.ChangesForgotten)]
    [InlineData(404, ProblemTypes.NotFound)]
    public async Task Waiter_polls_with_backoff_if_long_polls_fail_or_are_stale(int status, string type)
    {
        Store.Set(Rival, ttlSeconds: 20);
        Store.Faults[LockRequest.Wait] = FakeLockStore.Respond(status, type);
        var acquiring = Client.AcquireLockAsync(Name, Ttl);

        await AdvanceAsync(21.1);

        await using var lease = await Completed(acquiring);
        Assert.InRange(Store.Count(LockRequest.Read), 20, 100);
    }

    [Fact]
    public async Task Acquire_waits_through_an_outage_but_TryAcquire_throws()
    {
        Store.Faults[LockRequest.Read] = FakeLockStore.Respond(503, ProblemTypes.NoMajority);
        await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => Client.TryAcquireLockAsync(Name, Ttl));
        var acquiring = Client.AcquireLockAsync(Name, Ttl);
        await AdvanceAsync(60);

        Store.Faults.Clear();
        await AdvanceAsync(1.1);

        await using var lease = await Completed(acquiring);
        Assert.Contains("Acquiring the lock 'lock' failed", Assert.Single(Logger.Warnings()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Acquire_succeeds_if_its_lock_write_timed_out_but_was_applied()
    {
        Store.Faults[LockRequest.Create] = ExecuteAndTimeOut;
        var acquiring = Client.AcquireLockAsync(Name, Ttl);
        var written = Store.Value;

        await AdvanceAsync(20);

        await using var lease = await Completed(acquiring);
        Assert.True(lease.IsHeld);
        Assert.NotNull(written);
        Assert.Equal(written, Store.Value);
    }

    [Fact]
    public async Task TryAcquire_deletes_the_lock_it_may_have_created_when_the_create_times_out()
    {
        Store.Faults[LockRequest.Create] = ExecuteAndTimeOut;
        var acquiring = Client.TryAcquireLockAsync(Name, Ttl);
        Assert.NotNull(Store.Value);

        await AdvanceAsync(20);

        await Assert.ThrowsAsync<QuorumNotReachedException>(() => Completed(acquiring));
        Assert.Null(Store.Value);
    }

    [Fact]
    public async Task Acquire_cancelled_while_its_create_is_in_flight_releases_the_created_lock()
    {
        using var caller = new CancellationTokenSource();
        var arrival = new TaskCompletionSource();
        Store.Faults[LockRequest.Create] = async (execute, _) =>
        {
            await arrival.Task.ConfigureAwait(false);
            return execute();
        };
        var acquiring = Client.AcquireLockAsync(Name, Ttl, caller.Token);

        await caller.CancelAsync();
        arrival.SetResult();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Completed(acquiring));
        Assert.Equal(1, Store.Count(LockRequest.Release));
        Assert.Null(Store.Value);
    }

    [Fact]
    public async Task Cancelled_acquire_returns_although_the_store_hangs()
    {
        using var caller = new CancellationTokenSource();
        Store.Faults[LockRequest.Create] = FakeLockStore.Hang;
        var acquiring = Client.AcquireLockAsync(Name, Ttl, caller.Token);
        Store.Faults[LockRequest.Read] = FakeLockStore.Hang;

        await caller.CancelAsync();
        await AdvanceUntilAsync(acquiring);

        Assert.Equal(caller.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acquiring)).CancellationToken);
        await WarnedAsync("could not be released");
    }

    [Fact]
    public async Task Cancelled_acquire_does_not_delete_a_lock_that_another_client_holds()
    {
        using var caller = new CancellationTokenSource();
        Store.Faults[LockRequest.Create] = (execute, _) =>
        {
            Store.Set(Rival, ttlSeconds: 60);
            return Task.FromResult(execute());
        };
        var acquiring = Client.AcquireLockAsync(Name, Ttl, caller.Token);

        await caller.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Completed(acquiring));
        Assert.Equal(Rival, Store.Value);
    }

    [Fact]
    public async Task Cancelling_the_token_passed_to_Acquire_does_not_cancel_the_acquired_lease()
    {
        using var caller = new CancellationTokenSource();
        await using var lease = await Client.AcquireLockAsync(Name, Ttl, caller.Token);

        await caller.CancelAsync();
        await AdvanceAsync(60);

        Assert.True(lease.IsHeld);
    }

    [Fact]
    public async Task Acquire_renews_the_lease_first_if_the_response_arrives_after_the_lease_deadline()
    {
        Store.Faults[LockRequest.Create] = RespondAfter(26);
        var acquiring = Client.TryAcquireLockAsync(Name, Ttl);

        await AdvanceAsync(26);

        await using var lease = await Completed(acquiring);
        Assert.True(lease?.IsHeld);
        Assert.Equal(1, Store.Count(LockRequest.Renew));
    }

    [Fact]
    public async Task Acquire_throws_if_its_response_arrives_after_another_client_took_the_lock()
    {
        Store.Faults[LockRequest.Create] = RespondAfter(31);
        var acquiring = Client.TryAcquireLockAsync(Name, Ttl);
        await AdvanceAsync(30);

        Store.Set(Rival, ttlSeconds: 60);
        await AdvanceAsync(1);

        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => Completed(acquiring));
        Assert.Equal(Rival, Store.Value);
    }

    [Theory]
    [InlineData(Rival, null, "never expires")]
    [InlineData("""{"cart":1}""", 60, "is not a single string")]
    [InlineData("\"a\",\"b\"", 60, "is not a single string")]
    public async Task Acquire_throws_and_keeps_the_value_if_the_key_does_not_hold_a_lock(string value, int? ttl, string reason)
    {
        Store.Set(value, ttl);

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(AcquireAsync);

        Assert.Contains($"'lock' is not a lock: its value {reason}", failure.Message, StringComparison.Ordinal);
        Assert.Equal(value, Store.Value);
    }

    [Fact]
    public async Task Wrong_token_or_disposed_HttpClient_is_not_retried()
    {
        Store.Faults[LockRequest.Read] = FakeLockStore.Respond(401, ProblemTypes.Unauthorized);
        await Assert.ThrowsAsync<DaprDynamoUnauthorizedException>(AcquireAsync);

        Http.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(AcquireAsync);
    }

    [Fact]
    public async Task Invalid_arguments_are_rejected_before_any_request()
    {
        await Assert.ThrowsAsync<ArgumentNullException>("name", () => Client.AcquireLockAsync(null!, Ttl));
        await Assert.ThrowsAsync<ArgumentException>("name", () => Client.TryAcquireLockAsync("", Ttl));
        await Assert.ThrowsAsync<ArgumentException>("name", () => Client.AcquireLockAsync(new string('k', 1025), Ttl));
        foreach (var ttl in new[] { TimeSpan.FromSeconds(4.9), TimeSpan.FromHours(25), Timeout.InfiniteTimeSpan, TimeSpan.MaxValue })
        {
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>("ttl", () => Client.AcquireLockAsync(Name, ttl));
        }

        Assert.Equal(0, Store.Count(LockRequest.Read));
    }

    private static Task<HttpResponseMessage> ExecuteAndTimeOut(Func<HttpResponseMessage> execute, CancellationToken cancellationToken)
    {
        execute().Dispose();
        return Task.FromResult(ScriptedNodes.Problem(504, ProblemTypes.QuorumNotReached));
    }

    private Fault RespondAfter(int seconds) => async (execute, cancellationToken) =>
    {
        var response = execute();
        await Task.Delay(TimeSpan.FromSeconds(seconds), Time, cancellationToken).ConfigureAwait(false);
        return response;
    };
}
