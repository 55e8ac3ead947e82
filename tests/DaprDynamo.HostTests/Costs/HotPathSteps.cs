using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Responses;

namespace DaprDynamo.HostTests.Costs;

/// <summary>
/// Measures single steps on the hot path of a request. A few more bytes in one step would be within the tolerance of a whole operation.
/// </summary>
internal static class HotPathSteps
{
    private const int Repeats = 1000;

    private static readonly Key SomeKey = Key.FromText("cart/1234");
    private static readonly byte[] KeyBytes = SomeKey.Utf8.ToArray();
    private static readonly ContextTokens Clocks = new("cluster", "formed", "token");
    private static readonly DottedVersionVectorSet Stored = Write(DottedVersionVectorSet.Empty, "node-1");
    private static readonly DottedVersionVectorSet Same = RecordCodec.Decode(RecordCodec.Encode(Stored).ToArray());
    private static readonly PooledJsonBuffer Body = new();
    private static readonly byte[] RequestBytes = new ReadReplica(SomeKey).Encode().ToArray();
    private static readonly byte[] ResponseBytes = new ReplicaRead(Stored).Encode().ToArray();

    private static readonly Dictionary<string, Action> Steps = new(StringComparer.Ordinal)
    {
        ["key from bytes"] = () => Key.FromUtf8(KeyBytes),
        ["record from bytes"] = () => RecordCodec.Decode(RecordCodec.Encode(Stored)),
        ["record to bytes again"] = () => RecordCodec.Encode(Stored),
        ["merge of equal records"] = () => Stored.Merge(Same),
        ["write over a record"] = () => Write(Stored, "node-1"),
        ["clock for a client"] = () => Clocks.Encode(SomeKey, Stored.Context),
        ["encode a read request"] = () => new ReadReplica(SomeKey).Encode(),
        ["decode a read request"] = () => PeerRequest.Decode(RequestBytes, "node-1"),
        ["encode a read response"] = () => new ReplicaRead(Stored).Encode(),
        ["body for a client"] = () =>
        {
            Body.Write(static writer => writer.WriteStringValue("Written."));
            Body.TryReset();
        },
        ["decode a read response"] = () => PeerResponse.Decode(ResponseBytes),
    };

    internal static IEnumerable<CostRow> Measure() =>
        Steps.Select(step => new CostRow($"Step: {step.Key}", default(Cost) with { AllocatedBytes = MeasureAllocatedBytes(step.Value) }));

    private static long MeasureAllocatedBytes(Action step)
    {
        step();
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var repeat = 0; repeat < Repeats; repeat++)
        {
            step();
        }

        return (GC.GetAllocatedBytesForCurrentThread() - before) / Repeats;
    }

    private static DottedVersionVectorSet Write(DottedVersionVectorSet record, string nodeId) =>
        record.Write(record.Context, new Actor(nodeId, 7, 1), new byte[128], out _);
}
