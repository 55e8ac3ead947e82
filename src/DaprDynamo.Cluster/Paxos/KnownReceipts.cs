using System.Collections.Immutable;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The receipts that a proposer has found for the requests of one batch. A receipt is the stored outcome of an idempotent write, so finding
/// one shows that the request is a retry.
/// </summary>
internal sealed class KnownReceipts
{
    // Most requests are no retries.
    private Dictionary<ulong, Receipt>? _receipts;

    /// <summary>The IDs of the idempotent requests whose receipts are looked up. Receipts of other requests are ignored.</summary>
    internal ImmutableArray<ulong> RequestIdsToLookUp { get; set; } = [];

    /// <summary>Returns the receipt of an idempotent request; null if none was found.</summary>
    internal Receipt? Find(ulong requestId) => _receipts is not null && _receipts.TryGetValue(requestId, out var receipt) ? receipt : null;

    internal void Add(ImmutableArray<Receipt> receipts)
    {
        foreach (var receipt in receipts)
        {
            // Keep the first receipt found for a request, unless it was corrupt: an intact copy from another replica then replaces it.
            var isMissing = Find(receipt.RequestId) is null or { IsOutcomeUnknown: true, RequestFingerprint: 0 };
            if (isMissing && RequestIdsToLookUp.Contains(receipt.RequestId))
            {
                _receipts ??= [];
                _receipts[receipt.RequestId] = receipt;
            }
        }
    }

    /// <summary>
    /// Returns the receipts (outcomes of idempotent writes) that are in the merged Paxos register, but that fewer than a majority of the
    /// acceptors hold.
    /// </summary>
    internal static ImmutableArray<Receipt> SelectReceiptsNotOnMajority(Register joined, AcceptorRound round)
    {
        if (joined.Receipts.IsEmpty || round.Grants.All(grant => grant.Register.Receipts.SequenceEqual(joined.Receipts)))
        {
            return [];
        }

        var idsByNode = round.GrantingNodeIds.ToDictionary(
            static nodeId => nodeId,
            nodeId => round.GrantOf(nodeId)!.Register.Receipts.Select(static receipt => receipt.RequestId).ToHashSet(),
            StringComparer.Ordinal);
        return joined.Receipts.RemoveAll(receipt =>
            Majority.IsReachedBy(
                round.ReplicaSets, nodeId => idsByNode.TryGetValue(nodeId, out var ids) && ids.Contains(receipt.RequestId)));
    }
}
