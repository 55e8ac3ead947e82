using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class ForwardDeduplicatorTests
{
    private static readonly Key SomeKey = Key.FromText("key");

    private readonly ManualTime _time = new();
    private readonly NodeClock _clock;
    private readonly List<WeakReference> _values = [];
    private int _executionCount;

    public ForwardDeduplicatorTests() => _clock = new NodeClock(_time, session: 7, TimeSpan.FromMinutes(2));

    [Fact]
    public async Task Duplicate_operation_is_executed_once_and_gets_the_same_result()
    {
        var deduplicator = new ForwardDeduplicator(_clock, new());
        var request = Request(1);

        var first = ResultOf(await ExecuteAsync(deduplicator, request));
        var second = ResultOf(await ExecuteAsync(deduplicator, request));

        Assert.Equal(1, _executionCount);
        Assert.Equal((first.Status, first.Coordinator, first.CausalContext), (second.Status, second.Coordinator, second.CausalContext));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Deduplicator_accepts_110000_operations_without_keeping_their_values_in_memory()
    {
        var deduplicator = new ForwardDeduplicator(_clock, new());
        for (var number = 0; number < 110_000; number++)
        {
            Assert.IsType<OperationCoordinated>(await ExecuteAsync(deduplicator, Request(number)));
        }

        GC.Collect();
        Assert.InRange(_values.Count(value => value.IsAlive), 0, 1);
        GC.KeepAlive(deduplicator);
    }

    [Fact]
    public async Task Duplicate_operation_is_rejected_after_its_deduplication_entry_is_evicted()
    {
        var deduplicator = new ForwardDeduplicator(_clock, new() { MaxForwardedResultsSizeBytes = 2_000 });
        var first = Request(0);
        await ExecuteAsync(deduplicator, first);
        for (var number = 1; number <= 50; number++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(10));
            Assert.IsType<OperationCoordinated>(await ExecuteAsync(deduplicator, Request(number)));
        }

        Assert.Equal(PeerFailureKind.Failed, Assert.IsType<PeerFailure>(await ExecuteAsync(deduplicator, first)).Kind);
        Assert.Equal(51, _executionCount);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5_000)]
    public async Task Duplicate_read_with_a_large_result_fails_only_if_it_renews(long extendExpiryToMs)
    {
        var deduplicator = new ForwardDeduplicator(_clock, new());
        var read = new ReadKey(SomeKey, null) { IsLinearizable = true, ExtendExpiryToMs = extendExpiryToMs };
        var request = new CoordinateOperation(read, new OperationId(1, 1), _clock.Now);
        var record = DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor("node-1", 1, 1), new byte[900], out _);
        var found = Task.FromResult<PeerResponse>(
            new OperationCoordinated(new OperationResult(OperationStatus.Found, "node-1", OperationEffect.None) { Versions = record }));

        var first = await deduplicator.ExecuteOnceAsync(request, () => found);
        var second = await deduplicator.ExecuteOnceAsync(request, () => found);

        Assert.Equal(record, ResultOf(first).Versions);
        Assert.Equal(extendExpiryToMs != 0, second is PeerFailure { Kind: PeerFailureKind.Failed });
    }

    private CoordinateOperation Request(long number) =>
        new(WriteKey.Create(SomeKey, null, new byte[900]), new OperationId(1, number), _clock.Now);

    private Task<PeerResponse> ExecuteAsync(ForwardDeduplicator deduplicator, CoordinateOperation request) =>
        deduplicator.ExecuteOnceAsync(request, () =>
        {
            _executionCount++;
            var value = new byte[900];
            _values.Add(new WeakReference(value));
            var record = DottedVersionVectorSet.Empty.Write(
                VersionVector.Empty, new Actor("node-1", 1, (ulong)_executionCount), value, out var seen);
            var created = new OperationResult(OperationStatus.Created, "node-1", OperationEffect.Applied);
            return Task.FromResult<PeerResponse>(new OperationCoordinated(created with
            {
                Versions = record,
                CausalContext = seen,
                Responders = ["node-1", "node-2"],
            }));
        });

    private static OperationResult ResultOf(PeerResponse response) =>
        (OperationResult)Assert.IsType<OperationCoordinated>(response).Result;
}
