using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.DaprState.Reading;

/// <summary>The reads that workflows need. Every failure is a <see cref="DaprDynamoException"/>.</summary>
public interface IStateSource
{
    /// <inheritdoc cref="DaprDynamoClient.ListFolderAsync"/>
    IAsyncEnumerable<FolderEntry> ListAsync(string prefix, string delimiter, string after, CancellationToken cancellationToken);

    /// <summary>Reads keys linearizably, in no particular order, and converts each value as it arrives.</summary>
    /// <returns>The results in the order of the keys.</returns>
    Task<IReadOnlyList<T>> ReadAsync<T>(
        IReadOnlyList<string> keys, Func<string, Versioned<RawJson>, T> convert, CancellationToken cancellationToken);
}

/// <summary>Reads through the key API. IDs come from URLs and from stored events, so a key that cannot exist simply has no value.</summary>
public sealed class ClientStateSource(IDaprDynamoClient client) : IStateSource
{
    private static readonly Versioned<RawJson> NoValue = new([], Clock: null, Coordinator: null);

    public IAsyncEnumerable<FolderEntry> ListAsync(string prefix, string delimiter, string after, CancellationToken cancellationToken) =>
        CanStartKey(prefix) && CanStartKey(after)
            ? client.ListFolderAsync(prefix, delimiter, after, cancellationToken)
            : AsyncEnumerable.Empty<FolderEntry>();

    public async Task<IReadOnlyList<T>> ReadAsync<T>(
        IReadOnlyList<string> keys, Func<string, Versioned<RawJson>, T> convert, CancellationToken cancellationToken)
    {
        if (keys is [var only] && CanStartKey(only))
        {
            // Read one key without a batch: a single request goes to the key's proposer, and can be coalesced with concurrent requests.
            return [convert(only, await client.GetAsync<RawJson>(only, ReadConsistency.Strong, quorum: null, cancellationToken))];
        }

        var batch = new KeyBatch { RetriesRejectedOperations = true };
        var reads = keys
            .Select(key => CanStartKey(key)
                ? batch.Get(key, ReadConsistency.Strong, (Versioned<RawJson> read) => convert(key, read))
                : null)
            .ToList();
        await client.BatchAsync(batch, cancellationToken);
        return [.. reads.Zip(keys, (read, key) => read is null ? convert(key, NoValue) : read.Result)];
    }

    private static bool CanStartKey(string text) => text.Length == 0 || KeyPath.FindError(text) is null;
}
