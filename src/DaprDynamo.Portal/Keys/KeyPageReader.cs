using System.Text;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>Reads pages of the cluster's keys, with their sizes, siblings and expiries, through the admin API.</summary>
/// <param name="nodes">Calls the nodes' admin API.</param>
/// <param name="cluster">Provides the reachable nodes.</param>
public sealed class KeyPageReader(DaprDynamoAdminClient nodes, LiveCluster cluster)
{
    /// <summary>The usual number of keys in a page.</summary>
    internal const int PageSize = 500;

    // Each large folder takes a request. A page ends after this many, so that the folders found so far appear.
    private const int MaxRequestsPerPage = 16;

    /// <summary>
    /// Reads a page of the entries under a query's prefix. With delimiters, the portal itself seeks past each folder, as a node does for
    /// the key API, because the admin API has no delimiter.
    /// </summary>
    /// <exception cref="DaprDynamoException">No node responded.</exception>
    internal async Task<KeysResponse> ReadAsync(KeyQuery query, string after, int limit, CancellationToken cancellationToken)
    {
        if (query.Delimiters is null)
        {
            return await ReadAsync(query.Prefix, after, limit, query.IsReversed, cancellationToken);
        }

        var page = new KeyPageBuilder<ListedKeyResponse>(
            key => KeyOrNull(query.FolderOf(key.ToString()) ?? ""), KeyOrNull(after), limit, static listed => Key.FromText(listed.Key));
        var missingPartitions = new HashSet<int>();
        for (var requests = 0; !page.IsFinished && (requests < MaxRequestsPerPage || !page.HasAdvanced); requests++)
        {
            var batch = await ReadAsync(query.Prefix, $"{page.ScanAfter}", Math.Min(page.BatchSize, PageSize), cancellationToken);
            page.Add(batch.Keys, KeyOrNull(batch.Next ?? ""));
            missingPartitions.UnionWith(batch.MissingPartitions);
        }

        var entries = page.Keys.Concat(page.Folders.Select(folder => ListedFolder.Of(folder.ToString())));
        return new()
        {
            Keys = [.. entries.OrderBy(entry => entry.Key, KeyOrder.Instance)],
            Next = page.Next?.ToString(),
            MissingPartitions = [.. missingPartitions],
        };
    }

    /// <summary>Reads a page from the first node that responds. A node that is listed as reachable may just have failed.</summary>
    /// <exception cref="DaprDynamoException">No node responded.</exception>
    internal Task<KeysResponse> ReadAsync(string prefix, string after, int limit, CancellationToken cancellationToken) =>
        ReadAsync(prefix, after, limit, isReversed: false, cancellationToken);

    private async Task<KeysResponse> ReadAsync(string prefix, string after, int limit, bool isReversed, CancellationToken cancellationToken)
    {
        var error = new DaprDynamoException("No node is reachable.");
        foreach (var node in cluster.Current.ReachableNodes)
        {
            try
            {
                var page = isReversed
                    ? await nodes.ReadKeysInReverseAsync(node, prefix, after, limit, cancellationToken)
                    : await nodes.ReadKeysAsync(node, prefix, after, limit, cancellationToken);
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

    private static Key? KeyOrNull(string text) => Key.TryFromUtf8(Encoding.UTF8.GetBytes(text), out var key) ? key : null;
}
