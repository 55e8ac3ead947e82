using System.Runtime.CompilerServices;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Workflows;

/// <summary>Lists only within the portal's <see cref="KeyScope"/>, because nodes deny a list that could reach beyond it.</summary>
internal sealed class ScopedStateSource(IStateSource inner, LiveCluster cluster) : IStateSource
{
    public async IAsyncEnumerable<FolderEntry> ListAsync(
        string prefix, string delimiter, string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var position = after;
        foreach (var allowed in cluster.Current.Scope.Within(prefix, after))
        {
            await foreach (var entry in ListPartAsync(prefix, allowed, delimiter, position, cancellationToken))
            {
                position = entry.Name;
                yield return entry;
            }
        }
    }

    public Task<IReadOnlyList<T>> ReadAsync<T>(
        IReadOnlyList<string> keys, Func<string, Versioned<RawJson>, T> convert, CancellationToken cancellationToken) =>
        keys.All(cluster.Current.Scope.Allows)
            ? inner.ReadAsync(keys, convert, cancellationToken)
            : Task.FromException<IReadOnlyList<T>>(KeyScope.CreateDenial());

    private IAsyncEnumerable<FolderEntry> ListPartAsync(
        string prefix, string allowed, string delimiter, string after, CancellationToken cancellationToken)
    {
        // An allowed prefix that ends within a folder stands for that folder.
        if (allowed.IndexOf(delimiter, prefix.Length, StringComparison.Ordinal) is >= 0 and var index)
        {
            FolderEntry[] folder = [new(allowed[..(index + delimiter.Length)], IsFolder: true)];
            return folder.Where(entry => KeyOrder.Instance.Compare(entry.Name, after) > 0).ToAsyncEnumerable();
        }

        // A position outside the prefix belongs to an earlier one.
        return inner.ListAsync(allowed, delimiter, after.StartsWith(allowed, StringComparison.Ordinal) ? after : "", cancellationToken);
    }
}
