using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.HostTests.Client;

public sealed class TransactionTests(RunningStore store) : IClassFixture<RunningStore>
{
    private sealed record User(string Email);

    [Fact]
    public async Task Unique_index_example_creates_both_keys_or_neither()
    {
        var client = store.Client();
        var user = new User("ada@example.com");

        var signUp = new KeyTransaction();
        signUp.Create("users/17", user);
        signUp.Create($"emails/{user.Email}", "17");
        var result = await client.TransactAsync(signUp);
        Console.WriteLine(result.Committed ? "Welcome." : $"{result.RejectedKey} is taken.");

        var rival = new KeyTransaction();
        var created = rival.Create("users/18", user);
        rival.Create($"emails/{user.Email}", "18");
        Assert.True(result.Committed);
        Assert.Equal(new() { RejectedIndex = 1, RejectedKey = "emails/ada@example.com" }, await client.TransactAsync(rival));
        Assert.Equal(OperationOutcome.NotApplied, created.Failure?.Outcome);
        Assert.False((await client.GetAsync<User>("users/18")).Exists);
    }

    [Fact]
    public async Task Concurrent_runs_of_the_transfer_example_each_apply_once()
    {
        var client = store.Client();
        await client.CreateAsync("accounts/a", 100);
        await client.CreateAsync("accounts/b", 0);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            await client.TransactAsync(["accounts/a", "accounts/b"], (read, write) =>
            {
                write.Overwrite("accounts/a", read.Get<int>("accounts/a").Value - 10);
                write.Overwrite("accounts/b", read.Get<int>("accounts/b").Value + 10);
            });
        }));

        var reads = new KeyTransaction();
        var a = reads.Get<int>("accounts/a");
        var b = reads.Get<int>("accounts/b");
        await client.TransactAsync(reads);
        Assert.Equal((20, 80), (a.Result.Value, b.Result.Value));
    }

    [Fact]
    public async Task Write_that_checks_a_lease_is_rejected_once_another_client_holds_the_lock()
    {
        var client = store.Client();
        await using var lease = await client.TryAcquireLockAsync("locks/report", TimeSpan.FromMinutes(5));
        var fenced = new KeyTransaction();
        fenced.Check(lease!.Name, lease.ETag);
        fenced.Overwrite("reports/today", "done");
        Assert.True((await client.TransactAsync(fenced)).Committed);

        await client.TryDeleteAsync("locks/report", "*");
        await using var successor = await client.TryAcquireLockAsync("locks/report", TimeSpan.FromMinutes(5));

        Assert.Equal("locks/report", (await client.TransactAsync(fenced)).RejectedKey);
    }

    [Fact]
    public async Task Update_starts_again_if_a_key_that_it_only_read_has_changed()
    {
        var client = store.Client();
        var requests = 0;
        var racing = store.Client(new InterceptingHandler(async (request, send) =>
        {
            if (request.Method == HttpMethod.Post && Interlocked.Increment(ref requests) == 2)
            {
                await client.CreateAsync("race/source", 7);
            }

            return await send();
        }));

        await racing.TransactAsync(["race/source"], (read, write) => write.Overwrite("race/copy", read.Get<int>("race/source").Siblings));

        Assert.Equal(7, Assert.Single((await client.GetAsync<int[]>("race/copy")).Value));
    }

    [Fact]
    public async Task Async_update_starts_again_if_an_outdated_read_makes_its_own_condition_fail()
    {
        var client = store.Client();
        await client.CreateAsync("numbered/next", 0);
        var isFirstCall = true;

        var result = await client.TransactAsync(["numbered/next"], async (read, write) =>
        {
            AddOrder(read, write);
            if (isFirstCall)
            {
                isFirstCall = false;
                await client.TransactAsync(["numbered/next"], AddOrder);
            }

            write.Overwrite("numbered/last", true);
        });

        Assert.True(result.Committed);
        Assert.Equal(2, (await client.GetAsync<int>("numbered/next")).Value);
        Assert.True((await client.GetAsync<bool>("numbered/last")).Exists);

        static void AddOrder(KeySnapshot read, KeyTransaction write)
        {
            var number = read.Get<int>("numbered/next").Value;
            write.Overwrite("numbered/next", number + 1);
            write.Create($"numbered/{number}", "order");
        }
    }

    [Fact]
    public async Task Update_returns_the_rejection_of_its_own_operation_without_a_retry()
    {
        var client = store.Client();
        await client.CreateAsync("own/taken", 1);
        var calls = 0;

        var result = await client.TransactAsync(["own/x", "own/y"], (_, write) =>
        {
            calls++;
            write.Create("own/taken", 2);
        });

        Assert.Equal((1, 0, "own/taken"), (calls, result.RejectedIndex, result.RejectedKey));
    }

    [Fact]
    public async Task Transaction_whose_response_is_lost_is_applied_once()
    {
        var losses = 0;
        var client = store.Client(new InterceptingHandler(async (request, send) =>
        {
            var response = await send();
            return request.Method == HttpMethod.Post && Interlocked.Increment(ref losses) == 1
                ? throw new HttpRequestException(HttpRequestError.ResponseEnded)
                : response;
        }));
        var transaction = new KeyTransaction();
        transaction.Create("lost/1", 1);
        var second = transaction.Create("lost/2", 2, ValueExpiry.After(TimeSpan.FromHours(1)));

        Assert.True((await client.TransactAsync(transaction)).Committed);

        var stored = await client.GetAsync<int>("lost/2");
        Assert.Equal((2, stored.ETag, stored.ExpiresAt), (losses, second.Result.ETag, second.Result.ExpiresAt));
    }

    [Fact]
    public async Task Replace_keeps_the_expiry_and_an_earlier_write_has_no_version()
    {
        var client = store.Client();
        var created = (await client.TryCreateAsync("keep/1", 1, ttl: TimeSpan.FromHours(1))).Current;
        var transaction = new KeyTransaction { Quorum = 1 };
        var first = transaction.TryReplace("keep/1", 2, created.ETag!);
        var last = transaction.TryReplace("keep/1", 3, "*");

        await client.TransactAsync(transaction);

        Assert.Null(first.Result.ETag);
        Assert.Equal((3, created.ExpiresAt), (last.Result.Value, last.Result.ExpiresAt));
    }

    [Fact]
    public async Task Oversized_transaction_is_rejected_without_a_request()
    {
        var client = store.Client(new InterceptingHandler((_, _) => throw new InvalidOperationException("A request was sent.")));
        var transaction = new KeyTransaction();
        foreach (var number in Enumerable.Range(0, 5))
        {
            transaction.Overwrite($"large/{number}", new string('v', 1_000_000));
        }

        var failure = await Assert.ThrowsAsync<DaprDynamoRequestException>(() => client.TransactAsync(transaction));

        Assert.Equal((ProblemTypes.TooLarge, OperationOutcome.NotApplied), (failure.ProblemType, failure.Outcome));
    }
}
