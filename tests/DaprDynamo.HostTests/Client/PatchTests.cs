using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.HostTests.Client;

public sealed class PatchTests(RunningStore store) : IClassFixture<RunningStore>
{
    private readonly string _key = $"key/{Guid.NewGuid():N}";
    private readonly DaprDynamoClient _client = store.Client();

    public enum Form
    {
        Alone,
        Batch,
        Transaction,
    }

    public static TheoryData<Form> Forms => [.. Enum.GetValues<Form>()];

    [Fact]
    public async Task Transaction_with_its_own_idempotency_key_applies_once_across_calls()
    {
        var transfer = new KeyTransaction { IdempotencyKey = _key };
        transfer.Increment($"{_key}/from", -5);
        var credit = transfer.Increment(_key, 5);

        await _client.TransactAsync(transfer);
        await _client.TransactAsync(transfer);

        Assert.Equal((5, 5), (credit.Result.GetInt64(), (await _client.GetAsync<int>(_key)).Value));
    }

    [Fact]
    public async Task Increment_creates_the_key_and_keeps_its_initial_expiry()
    {
        var first = await _client.IncrementAsync(_key, options: new() { InitialTtl = TimeSpan.FromHours(1) });
        var second = await _client.IncrementAsync(_key, long.MaxValue - 1, options: new() { InitialTtl = TimeSpan.FromHours(2) });

        Assert.Equal((1, long.MaxValue), (first.GetInt64(), second.GetInt64()));
        Assert.NotNull(first.ExpiresAt);
        Assert.Equal((first.ExpiresAt, (await _client.GetAsync<long>(_key)).ETag), (second.ExpiresAt, second.ETag));
    }

    [Fact]
    public async Task Every_operation_of_the_builder_is_applied()
    {
        await _client.OverwriteAsync(_key, new { Old = "tea", Price = 0.1m, Note = "" });
        var patch = new KeyPatch().Test("/old", "tea").Move("/old", "/name").Increment("/price", 0.2m).Copy("/price", "/list")
            .Remove("/note").Add("/next", new Item("jam", 2)).Replace("/next/price", 3);

        var result = await _client.PatchAsync(_key, patch);

        Assert.Equal("""{"price":0.3,"name":"tea","list":0.3,"next":{"name":"jam","price":3}}""", result.Value?.GetRawText());
        Assert.True(result.TryGetValue<Item>(out var item));
        Assert.Equal(new Item("tea", result.GetDecimal()), item);
    }

    [Theory]
    [MemberData(nameof(Forms))]
    public async Task Merge_patch_sets_and_removes_members(Form form)
    {
        await _client.OverwriteAsync(_key, new Item("tea", 1));

        Assert.True((await SendAsync(_client, form, KeyPatch.FromMergePatch("""{"name":null,"price":2}"""))).Applied);

        Assert.Equal(new Item(null, 2), (await _client.GetAsync<Item>(_key)).Value);
    }

    [Theory]
    [MemberData(nameof(Forms))]
    public async Task Increment_whose_response_is_lost_counts_once(Form form)
    {
        var client = CreateClientThatLosesOneResponse(() => _client.IncrementAsync(_key, 10));

        var result = await SendAsync(client, form, new KeyPatch().Increment(""), new() { CreateIfMissing = true });

        Assert.Equal((1, 11), (result.GetInt64(), (await _client.GetAsync<int>(_key)).Value));
    }

    [Theory]
    [MemberData(nameof(Forms))]
    public async Task Rejection_whose_response_is_lost_is_returned_by_the_retry(Form form)
    {
        await _client.OverwriteAsync(_key, 1e37);
        var client = CreateClientThatLosesOneResponse(() => _client.OverwriteAsync(_key, 0));

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => SendAsync(client, form, new KeyPatch().Increment("", 0.001m)));

        Assert.Equal((PatchFailureReasons.TooManyDigits, OperationOutcome.NotApplied), (failure.Reason, failure.Outcome));
    }

    [Theory]
    [MemberData(nameof(Forms))]
    public async Task Unmet_condition_is_a_result_with_a_reason(Form form)
    {
        var patch = new KeyPatch().Increment("").Increment("", -5, min: 0);
        Assert.Equal(PatchResult.NotFoundReason, (await SendAsync(_client, form, patch, new() { CreateIfMissing = false })).Reason);
        var outdated = await _client.IncrementAsync(_key);
        await _client.IncrementAsync(_key);

        Assert.Equal(PatchResult.ConditionFailedReason, (await SendAsync(_client, form, patch, new() { ETag = outdated.ETag })).Reason);
        Assert.Equal(new() { Reason = PatchFailureReasons.BelowMin, PatchOperation = 1 }, await SendAsync(_client, form, patch));
        Assert.Equal(2, (await _client.GetAsync<int>(_key)).Value);
    }

    [Theory]
    [InlineData(Form.Alone, null)]
    [InlineData(Form.Batch, null)]
    [InlineData(Form.Alone, "\"AAAAAAAAAAAAAAAAAAAAAA\"")]
    [InlineData(Form.Batch, "\"AAAAAAAAAAAAAAAAAAAAAA\"")]
    public async Task Rejection_and_its_replay_report_the_expiry_of_the_key(Form form, string? etag)
    {
        var created = await _client.IncrementAsync(_key, options: new() { InitialTtl = TimeSpan.FromHours(1) });
        var patch = new KeyPatch().Increment("", max: 1);
        var once = new PatchOptions { IdempotencyKey = "hit", ETag = etag };

        PatchResult[] results = [await SendAsync(_client, form, patch, once), await SendAsync(_client, form, patch, once)];

        Assert.All(results, result => Assert.Equal((false, null, null), (result.Applied, result.ExpiresAt, result.ETag)));
        Assert.All([created, .. results], result => Assert.InRange(result.ExpiresIn?.TotalSeconds ?? 0, 1, 3_600));
    }

    [Theory]
    [InlineData(Form.Alone)]
    [InlineData(Form.Batch)]
    public async Task Increment_without_a_receipt_is_not_sent_again_after_its_response_is_lost(Form form)
    {
        var client = CreateClientThatLosesOneResponse(() => Task.CompletedTask);
        var options = new PatchOptions { CreateIfMissing = true, SkipReceipt = true };
        var patch = new KeyPatch().Increment("");

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => SendAsync(client, form, patch, options));

        Assert.Equal((OperationOutcome.Unknown, 1), (failure.Outcome, (await _client.GetAsync<int>(_key, ReadConsistency.Strong)).Value));
    }

    [Fact]
    public async Task Batch_retries_an_unknown_outcome_only_for_the_increment_that_has_a_receipt()
    {
        List<bool> hasHeader = [];
        var client = store.Client(new InterceptingHandler(async (request, send) =>
        {
            hasHeader.Add(request.Headers.Contains(KeyApi.IdempotencyKeyHeader));
            var response = await send();
            const string Unknown = $$"""{"type":"{{ProblemTypes.QuorumNotReached}}","status":504}""";
            response.Content = hasHeader.Count > 1 ? response.Content : new StringContent($$"""{"results":[{{Unknown}},{{Unknown}}]}""");
            return response;
        }));
        var batch = new KeyBatch();
        var exact = batch.Increment(_key);
        var skipping = batch.Increment($"{_key}/hits", options: new() { SkipReceipt = true });

        await Assert.ThrowsAsync<DaprDynamoException>(() => client.BatchAsync(batch));

        Assert.Equal((1, OperationOutcome.Unknown, false), (exact.Result.GetInt64(), skipping.Failure?.Outcome, hasHeader[0]));
        Assert.Equal(1, (await _client.GetAsync<int>($"{_key}/hits", ReadConsistency.Strong)).Value);
    }

    [Fact]
    public async Task Receipt_cannot_be_skipped_with_an_idempotency_key_or_in_a_transaction()
    {
        var options = new PatchOptions { SkipReceipt = true };

        await Assert.ThrowsAsync<ArgumentException>(() => _client.IncrementAsync(_key, options: options with { IdempotencyKey = "a" }));
        Assert.Throws<ArgumentException>(() => new KeyTransaction().Increment(_key, options: options));
    }

    [Fact]
    public async Task Identical_increments_in_a_retried_batch_each_count_once()
    {
        var batch = new KeyBatch();
        BatchOperation<PatchResult>[] increments = [batch.Increment(_key), batch.Increment(_key)];

        await CreateClientThatLosesOneResponse(() => Task.CompletedTask).BatchAsync(batch);

        Assert.Equal([1L, 2L], increments.Select(increment => increment.Result.GetInt64()).Order());
        Assert.Equal(2, (await _client.GetAsync<int>(_key)).Value);
    }

    [Fact]
    public async Task Idempotency_key_of_the_caller_is_recognized_in_a_later_batch()
    {
        var once = new PatchOptions { IdempotencyKey = "order-17" };
        await _client.IncrementAsync(_key, options: once);
        var batch = new KeyBatch();
        var fresh = batch.Increment(_key);
        var repeated = batch.Increment(_key, options: once);

        await _client.BatchAsync(batch);

        Assert.Equal((2L, 1L), (fresh.Result.GetInt64(), repeated.Result.GetInt64()));
    }

    private DaprDynamoClient CreateClientThatLosesOneResponse(Func<Task> beforeRetry)
    {
        var requests = 0;
        return store.Client(new InterceptingHandler(async (_, send) =>
        {
            var response = await send();
            var number = Interlocked.Increment(ref requests);
            if (number > 1)
            {
                return response;
            }

            response.Dispose();
            await beforeRetry();
            throw new HttpRequestException(HttpRequestError.ResponseEnded);
        }));
    }

    private async Task<PatchResult> SendAsync(DaprDynamoClient client, Form form, KeyPatch patch, PatchOptions? options = null)
    {
        if (form == Form.Alone)
        {
            return await client.PatchAsync(_key, patch, options);
        }

        if (form == Form.Batch)
        {
            var batch = new KeyBatch();
            var batched = batch.Patch(_key, patch, options);
            await client.BatchAsync(batch);
            return batched.Result;
        }

        var transaction = new KeyTransaction();
        transaction.Increment($"{_key}/other");
        var patched = transaction.Patch(_key, patch, options);
        var result = await client.TransactAsync(transaction);
        Assert.Equal(result.Committed ? null : _key, result.RejectedKey);
        return result.Committed ? patched.Result : new() { Reason = result.Reason, PatchOperation = result.PatchOperation };
    }

    private sealed record Item(string? Name, decimal Price);
}
