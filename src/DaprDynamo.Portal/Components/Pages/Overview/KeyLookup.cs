using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>Asks a node for the partition of the key that one page locates. Call it on the page's synchronization context.</summary>
internal sealed class KeyLookup(DaprDynamoAdminClient nodes)
{
    private (string? Key, string? RingDigest) _latestRequest;

    /// <summary>The key's placement on the live ring; null without a key, or if the lookup failed.</summary>
    internal KeyPlacementResponse? Placement { get; private set; }

    /// <summary>Why the lookup failed; null if it did not.</summary>
    internal string? Error { get; private set; }

    /// <summary>Looks up a key, unless neither the key nor the ring has changed since the last call.</summary>
    /// <returns>True if there is a new result; false if nothing was looked up, or a newer lookup has started.</returns>
    internal async Task<bool> UpdateAsync(string? key, ClusterSnapshot cluster, CancellationToken cancellationToken)
    {
        var request = (key, cluster.Ring?.Digest);
        if (request == _latestRequest)
        {
            return false;
        }

        _latestRequest = request;
        KeyPlacementResponse? placement = null;
        string? error = null;
        try
        {
            if (!string.IsNullOrEmpty(key))
            {
                var node = cluster.ReachableNodes.FirstOrDefault() ?? throw new DaprDynamoException("No node is reachable.");
                placement = (await nodes.ReadRingAsync(node, key, cancellationToken)).Key;
            }
        }
        catch (DaprDynamoException failure)
        {
            error = failure.Message;
        }
        catch (OperationCanceledException)
        {
            return false;
        }

        if (request != _latestRequest)
        {
            return false;
        }

        Placement = placement;
        Error = error;
        return true;
    }
}
