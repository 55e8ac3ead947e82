using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class KeyWriteTests
{
    [Theory]
    [InlineData(RequestStatus.Written, 2, 2)]
    [InlineData(RequestStatus.Created, 0, 1)]
    [InlineData(RequestStatus.Deleted, 0, 0)]
    [InlineData(RequestStatus.Found, 1, null)]
    [InlineData(RequestStatus.QuorumNotReached, 1, null)]
    public void Only_traces_of_successful_writes_and_deletes_yield_a_KeyWrite(
        RequestStatus status, int siblings, int? written) =>
        Assert.Equal(
            written,
            KeyWrite.LatestOf([TestRequests.Trace(("node-1", TestRequests.Put(1) with { Status = status, Siblings = siblings }))], 1)
                .SingleOrDefault()?.Siblings);

    [Fact]
    public void Transaction_yields_its_writes_and_not_its_checked_anchor() => Assert.Equal(
        [("b", 1), ("c", 0)],
        KeyWrite.LatestOf([TestRequests.Trace(("node-1", WholeRequests.Transaction()))], 5).Select(write => (write.Key, write.Siblings)));

    [Fact]
    public void Patch_in_a_transaction_is_a_write_that_leaves_one_value()
    {
        var transaction = WholeRequests.Transaction() with { Transaction = new([new("a", "patch")], OmittedKeys: 0) };
        Assert.Equal(1, Assert.Single(KeyWrite.LatestOf([TestRequests.Trace(("node-1", transaction))], 5)).Siblings);
    }

    [Fact]
    public void LatestOf_returns_only_the_newest_traced_write_of_each_key()
    {
        var first = TestRequests.Trace(("node-1", TestRequests.Put(1)));
        var last = TestRequests.Trace(
            ("node-2", TestRequests.Put(1) with { At = TestRequests.Start.AddSeconds(1), Coordinator = "node-2" }));
        Assert.Equal("node-2", Assert.Single(KeyWrite.LatestOf([last, first], maxKeys: 5)).NodeId);
    }
}
