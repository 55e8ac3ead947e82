using System.Globalization;
using System.Text.Json;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.Admin;

/// <summary>Builds the response of <c>/admin/replica</c>: this node's local record and hints for a key.</summary>
internal sealed class ReplicaReport(RunningNode running)
{
    internal async Task<ReplicaResponse> ReadAsync(Key key, CancellationToken cancellationToken)
    {
        var hints = new SortedDictionary<string, ReplicaRecordResponse>(StringComparer.Ordinal);
        foreach (var ownerId in (await running.Store.CountHintsAsync(cancellationToken)).Keys)
        {
            if (await running.Store.ReadHintAsync(ownerId, key, cancellationToken) is { } hint)
            {
                hints[ownerId] = ToRecordResponse(key, hint);
            }
        }

        return new ReplicaResponse
        {
            NodeId = running.Membership.SelfId,
            IsReplica = running.Membership.Current.IsReplica(running.Membership.SelfId, key),
            Record = await running.Store.ReadAsync(key, cancellationToken) is { } record ? ToRecordResponse(key, record) : null,
            Hints = hints,
        };
    }

    private static ReplicaRecordResponse ToRecordResponse(Key key, StoredRecord record)
    {
        var siblings = record.Versions.Siblings.RemoveAll(static sibling => sibling.IsValueDropped);
        return new(
            [.. siblings.Select(sibling => JsonElement.Parse(sibling.Value.Span, ApiJson.DocumentOptions))],
            [.. siblings.Select(sibling => sibling.Dot.ToString())],
            record.Versions.Context.ToString(),
            RecordDigest.Of(key, record.Versions).ToString("x16", CultureInfo.InvariantCulture),
            DateTimeOffset.FromUnixTimeMilliseconds(record.ChangedAtMs))
        {
            Expiries = [.. siblings.Select(sibling => StoredExpiry.ToTime(sibling.ExpiresAtMs))],
        };
    }
}
