using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>Reads pages of the cluster's keys, with their sizes, siblings and expiries, through the admin API.</summary>
/// <param name="nodes">Calls the nodes' admin API.</param>
/// <param name="cluster">Provides the reachable nodes.</param>
public sealed class KeyPageReader(DaprDynamoAdminClient nodes, LiveCluster cluster)
{
    /// <summary>The usual number of keys in a page.</summary>
    internal const int PageSize = 500;

    /// <summary>Reads a page from the first node that responds. A node that is listed as reachable may just have failed.</summary>
    /// <exception cref="DaprDynamoException">No node responded.</exception>
    internal async Task<KeysResponse> ReadAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        var error = new DaprDynamoException("No node is reachable.");
        foreach (var node in cluster.Current.ReachableNodes)
        {
            try
            {
                var page = await nodes.ReadKeysAsync(node, prefix, after, limit, cancellationToken);
                // Discard a response that was in flight when the caller cancelled.
                cancellationToken.ThrowIfCancellationRequested();
                return page;
            }
            catch (DaprDynamoException failure)
            {
                error = failure;
            }
        }

        throw error;
    }
}
