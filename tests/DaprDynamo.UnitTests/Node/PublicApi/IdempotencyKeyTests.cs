using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Requests;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public class IdempotencyKeyTests
{
    private static readonly WriteKey Write = WriteKey.Linearizable(Key.FromText("cart"), null, "1"u8.ToArray(), Condition.NoValue);

    /// <summary>
    /// The request ID and fingerprint that a node derives from an idempotency key must never change, because a client may send its retry to
    /// a node that runs another release.
    /// </summary>
    [Fact]
    public void Request_ID_derived_from_an_idempotency_key_is_the_same_in_all_releases() => Assert.Equal(
        new RequestIdentity(Id: 14390664378241938728, Fingerprint: 2722619479) { AlternateRequestId = 6283832994027284898 },
        Identify("9a0c1f"));

    [Theory]
    [InlineData(false, RetryKind.KeyReused)]
    [InlineData(true, RetryKind.FirstAttempt)]
    public void Reusing_an_idempotency_key_for_a_different_write_is_an_error_outside_a_batch(bool isShared, RetryKind expected)
    {
        var tagged = Condition.None with { IfMatchTags = [new(1, 2)] };
        WriteKey[] writes =
        [
            Write with { Value = "2"u8.ToArray() }, Write with { Expected = Condition.None }, Write with { Expected = tagged },
            Write with { Expected = Condition.None with { IfNoneMatchTags = tagged.IfMatchTags } },
        ];
        RequestIdentity[] others =
        [
            .. writes.Select(write => Identify("a", isShared, write)), Identify("a", isShared, method: "POST"),
            Identify("a", isShared, ttl: "60"),
        ];

        Assert.All(others, other => Assert.Equal(expected, KindAfter([Identify("a", isShared)], other)));
    }

    [Fact]
    public void Write_is_not_treated_as_a_retry_if_its_idempotency_key_or_data_key_differs()
    {
        Assert.Equal(RetryKind.FirstAttempt, KindAfter([Identify("a")], Identify("b")));
        Assert.Equal(RetryKind.FirstAttempt, KindAfter([Identify("a")], Identify("a", write: Write with { Key = Key.FromText("other") })));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Retry_is_recognized_whether_each_attempt_was_sent_alone_or_in_a_batch(bool isFirstShared, bool isRetryShared) =>
        Assert.Equal(RetryKind.Replay, KindAfter([Identify("a", isFirstShared)], Identify("a", isRetryShared)));

    [Theory]
    [InlineData("""{"a":1,"b":{"c":[1,2],"d":"é"}}""", """{ "b": {"d":"\u00e9","c":[1,2]}, "\u0061": 1 }""", true)]
    [InlineData("""["\ud800"]""", """["\ud800"]""", true)]
    [InlineData("[1,2]", "[2,1]", false)]
    [InlineData("""{"a":1,"b":2}""", """{"a":2,"b":1}""", false)]
    [InlineData("[[1],2]", "[[1,2]]", false)]
    [InlineData("1", "\"1\"", false)]
    [InlineData("{}", "[]", false)]
    public void Retry_may_serialize_the_same_value_differently(string first, string retry, bool isSame) => Assert.Equal(
        isSame ? RetryKind.Replay : RetryKind.KeyReused,
        KindAfter([Identify("a", write: WriteOf(first))], Identify("a", write: WriteOf(retry))));

    [Fact]
    public void Batch_retry_is_ambiguous_if_its_number_of_identical_writes_has_changed()
    {
        var alone = Identify("a", isShared: true);
        RequestIdentity[] three =
            [.. Enumerable.Range(0, 3).Select(index => IdempotencyKey.ComputeIdentityOfDuplicateWrite(alone, index, 3))];

        Assert.Equal(RetryKind.FirstAttempt, KindAfter([three[2]], three[0]));
        Assert.Equal(RetryKind.Replay, KindAfter([three[2]], three[2]));
        Assert.Equal(RetryKind.Ambiguous, KindAfter([three[2]], alone));
        Assert.Equal(RetryKind.Ambiguous, KindAfter([three[2]], IdempotencyKey.ComputeIdentityOfDuplicateWrite(alone, 0, 2)));
        Assert.Equal(RetryKind.Ambiguous, KindAfter([alone], three[1]));
        Assert.Equal(RetryKind.Ambiguous, KindAfter([Identify("a")], three[1]));
    }

    [Theory]
    [InlineData("")]
    [InlineData("two words")]
    [InlineData("\u00e9")]
    [InlineData("a", "b")]
    public void Malformed_idempotency_keys_are_rejected(params string[] header) => Assert.False(IdempotencyKey.IsValid(header));

    [Fact]
    public void Idempotency_key_is_limited_to_255_characters()
    {
        Assert.True(IdempotencyKey.IsValid(new string('k', 255)));
        Assert.False(IdempotencyKey.IsValid(new string('k', 256)));
    }

    private static WriteKey WriteOf(string json) => Write with { Value = Encoding.UTF8.GetBytes(json) };

    private static RetryKind KindAfter(RequestIdentity[] executed, RequestIdentity request)
    {
        var receipts = executed.SelectMany(one => one.ReceiptsFor(write: null, 0)).ToDictionary(receipt => receipt.RequestId);
        return request.ClassifyRetry(id =>
            request.ReceiptLookupIds.Contains(id) && receipts.TryGetValue(id, out var receipt) ? receipt : null).Kind;
    }

    private static RequestIdentity Identify(
        string key, bool isShared = false, WriteKey? write = null, string method = "PUT", string? ttl = null) =>
        IdempotencyKey.ComputeRequestIdentity(key, isShared, method, write ?? Write, (write ?? Write).Value, ttl);
}
