using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Tests distributed locks against a real node. The tests of timing and failures are in the <c>Locks</c> folder.</summary>
public sealed class LockTests(RunningStore store) : IClassFixture<RunningStore>
{
    private static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    [Fact]
    public async Task Documented_lock_example_excludes_other_callers_while_it_works()
    {
        var client = store.Client();
        var stopping = CancellationToken.None;

        await using var lease = await client.AcquireLockAsync("locks/report", TimeSpan.FromSeconds(30), stopping);
        await WriteReportAsync(lease.CancellationToken);

        async Task WriteReportAsync(CancellationToken token) => Assert.Null(await client.TryAcquireLockAsync("locks/report", Ttl, token));
    }

    [Fact]
    public async Task Lock_acquire_and_release_are_sent_with_a_write_quorum_of_one()
    {
        var writes = new List<string>();
        var client = store.Client(new InterceptingHandler((request, forward) =>
        {
            if (request.Method != HttpMethod.Get)
            {
                writes.Add(request.RequestUri!.Query);
            }

            return forward();
        }));

        await (await client.AcquireLockAsync("locks/majority", Ttl)).DisposeAsync();

        Assert.Equal(2, writes.Count(query => query.Contains("quorum=1", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Waiter_acquires_the_lock_after_its_release()
    {
        var polling = new TaskCompletionSource();
        var waiter = store.Client(new InterceptingHandler((request, forward) =>
        {
            if (request.RequestUri!.Query.Contains("wait=", StringComparison.Ordinal))
            {
                polling.TrySetResult();
            }

            return forward();
        }));
        var first = await store.Client().AcquireLockAsync("locks/handover", Ttl);
        var acquiring = waiter.AcquireLockAsync("locks/handover", Ttl);
        await polling.Task.WithTimeoutAsync(() => "The waiter sent no long poll.");
        Assert.False(acquiring.IsCompleted);

        await first.DisposeAsync();

        await using var second = await acquiring.WithTimeoutAsync(() => "The waiter did not acquire the lock.");
        Assert.True(second.IsHeld);
    }

    [Fact]
    public async Task Lease_renewal_extends_the_expiry_and_detects_that_another_client_took_the_lock()
    {
        const string name = "locks/renewed";
        var time = new FakeTimeProvider();
        using var http = new HttpClient();

        // Use JSON options that cannot serialize any type, as in a trimmed application, to check that locks do not depend on them.
        var json = new JsonSerializerOptions { TypeInfoResolver = JsonTypeInfoResolver.Combine() };
        var holder = new DaprDynamoClient(http, LongTimeouts.Client with { BaseAddress = store.Address, Json = json }, time);
        var other = store.Client();
        var lease = await holder.AcquireLockAsync(name, Ttl);
        var before = await other.GetAsync<string>(name);

        time.Advance(Ttl / 3);
        await Poll.ForValueAsync(
            async () => (await other.GetAsync<string>(name)).ExpiresAt, expiry => expiry > before.ExpiresAt, "No renewal arrived.");
        Assert.True((await other.TryReplaceAsync(name, "rival", before.ETag!)).Replaced);
        time.Advance(Ttl / 3);
        await Poll.UntilAsync(() => lease.CancellationToken.IsCancellationRequested, () => "The takeover was not detected.");
        await lease.DisposeAsync();

        Assert.Equal("rival", (await other.GetAsync<string>(name)).Value);
    }

    [Fact]
    public async Task Acquiring_a_lock_throws_if_its_key_holds_a_value_that_never_expires()
    {
        await store.Client().TryCreateAsync("names/ann", "taken");

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(() => store.Client().AcquireLockAsync("names/ann", Ttl));

        Assert.Contains("never expires", failure.Message, StringComparison.Ordinal);
    }
}
