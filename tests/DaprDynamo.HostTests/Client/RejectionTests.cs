using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Only a condition that the caller has stated is a result. Every other failure throws.</summary>
public sealed class RejectionTests(RunningStore store) : IClassFixture<RunningStore>
{
    private readonly string _key = $"rejection/{Guid.NewGuid():N}";

    public static TheoryData<string> Ways => ["Call", "Batch", "Transaction", "Computed"];

    private DaprDynamoClient Client => field ??= new(new HttpClient(), LongTimeouts.Client with { BaseAddress = store.Address });

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Stated_condition_is_a_result(string way)
    {
        var increment = new KeyPatch<Wallet>().Increment(x => x.Credits, -2, min: 0);
        Assert.Equal((PatchResult.NotFoundReason, null), await PatchAsync(way, increment, new() { CreateIfMissing = false }));
        await Client.OverwriteAsync(_key, new Wallet(Credits: 1));

        Assert.Equal((PatchFailureReasons.BelowMin, 0), await PatchAsync(way, increment));
        Assert.Equal((PatchResult.ConditionFailedReason, null), await PatchAsync(way, increment, new() { ETag = "\"old\"" }));
        Assert.Equal((PatchFailureReasons.TestFailed, 0), await PatchAsync(way, new KeyPatch().Test("/credits", 2)));
        Assert.NotNull((await PatchAsync(way, KeyPatch.FromJsonPatch("""[{"op":"test","path":"/a/b","value":1}]"""))).Reason);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Other_rejection_throws(string way)
    {
        await AssertThrowsAsync(null, new KeyPatch().Add("/name", "Ann"));
        await Client.OverwriteAsync(_key, new { name = "Ann", visits = int.MaxValue });

        await AssertThrowsAsync(PatchFailureReasons.WrongType, new KeyPatch().Increment("/name", max: 9));
        await AssertThrowsAsync(PatchFailureReasons.MissingPath, new KeyPatch().Increment("/stats/visits"));
        await AssertThrowsAsync(PatchFailureReasons.AboveMax, new KeyPatch<Wallet>().Increment(x => x.Visits));
        await AssertThrowsAsync(PatchFailureReasons.MissingPath, new KeyPatch<Wallet>().Increment(x => x.Credits));

        async Task AssertThrowsAsync(string? reason, KeyPatch patch)
        {
            var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => PatchAsync(way, patch));
            Assert.Equal((reason, OperationOutcome.NotApplied), (failure.Reason, failure.Outcome));
        }
    }

    [Fact]
    public async Task Member_with_an_initial_value_is_incremented_once_it_is_stored()
    {
        await Client.OverwriteAsync(_key, new Wallet());

        var result = await Client.IncrementAsync<Wallet>(_key, x => x.Credits, 5);

        Assert.Equal((105, """{"credits":105,"visits":0}"""), (result.GetInt64(), result.Value?.GetRawText()));
    }

    [Fact]
    public async Task Failed_write_fails_its_batch_whose_other_results_stay_readable()
    {
        var batch = new KeyBatch();
        var small = batch.Overwrite(_key, "x");
        var large = batch.Overwrite($"{_key}/large", new string('x', KeyApi.MaxValueSizeBytes));

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(() => Client.BatchAsync(batch));

        Assert.Same(large.Failure, failure.InnerException);
        Assert.Equal((OperationOutcome.Unknown, "x"), (failure.Outcome, small.Result.Value));
    }

    [Fact]
    public async Task Rejected_transaction_has_a_reason()
    {
        await Client.OverwriteAsync(_key, 1);
        var (create, keep) = (new KeyTransaction(), new KeyTransaction());
        create.TryCreate(_key, 2);
        keep.Overwrite($"{_key}/missing", 2, ValueExpiry.Keep);

        Assert.Equal(PatchResult.ConditionFailedReason, (await Client.TransactAsync(create)).Reason);
        await Assert.ThrowsAsync<DaprDynamoRequestException>(() => Client.TransactAsync(keep));
    }

    private async Task<(string? Reason, int? Operation)> PatchAsync(string way, KeyPatch patch, PatchOptions? options = null)
    {
        var (batch, transaction) = (new KeyBatch(), new KeyTransaction());
        var inBatch = batch.Patch(_key, patch, options);
        transaction.Patch(_key, patch, options);
        if (way == "Batch")
        {
            await Client.BatchAsync(batch);
        }

        if (way is "Call" or "Batch")
        {
            var result = way == "Batch" ? inBatch.Result : await Client.PatchAsync(_key, patch, options);
            return (result.Reason, result.PatchOperation);
        }

        var rejection = await (way == "Computed"
            ? Client.TransactAsync([_key], (_, write) => write.Patch(_key, patch, options))
            : Client.TransactAsync(transaction));
        return (rejection.Reason, rejection.PatchOperation);
    }

    private sealed record Wallet(int Credits = 100, int Visits = 0);
}
