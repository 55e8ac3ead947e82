using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <content>Writes that give a key several values at once, for copying a key whose concurrent writes have not been merged.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Creates a key with several values (siblings) in one atomic write, unless the key already has a value. Like <c>TryCreateAsync</c>,
    /// the write is linearizable and is retried safely.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="siblings">
    /// From 1 to 1,024 values, up to 25 MiB in all. Each can have 4 MiB. Expiries work as in <see cref="ValueExpiry.At"/>.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    public async Task<CreateResult<T>> TryCreateSiblingsAsync<T>(
        string key, IReadOnlyList<SiblingValue<T>> siblings, CancellationToken cancellationToken = default)
    {
        var request = CreateSiblingsRequest(key, siblings) with { IfNoneMatch = EntityTagHeaderValue.Any };
        return await CallAsync("TryCreateSiblings", request, ToResult, cancellationToken).ConfigureAwait(false);

        CreateResult<T> ToResult(KeyResponse response) => response.Status == HttpStatusCode.PreconditionFailed
            ? new(false, response.Read<T>(Json))
            : new(true, response.ToSiblingsWriteResult(siblings));
    }

    /// <summary>
    /// Replaces all of a key's values with several values (siblings) in one atomic write, or creates the key. Like <c>OverwriteAsync</c>,
    /// the write is linearizable and is retried safely.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="siblings">
    /// From 1 to 1,024 values, up to 25 MiB in all. Each can have 4 MiB. Expiries work as in <see cref="ValueExpiry.At"/>.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    public async Task<Versioned<T>> OverwriteSiblingsAsync<T>(
        string key, IReadOnlyList<SiblingValue<T>> siblings, CancellationToken cancellationToken = default)
    {
        var request = CreateSiblingsRequest(key, siblings) with { IsOverwrite = true };
        return await CallAsync("OverwriteSiblings", request, response => response.ToSiblingsWriteResult(siblings), cancellationToken)
            .ConfigureAwait(false);
    }

    private KeyRequest CreateSiblingsRequest<T>(string key, IReadOnlyList<SiblingValue<T>> siblings)
    {
        ArgumentNullException.ThrowIfNull(siblings);
        var items = siblings.Select(sibling => new SiblingRequest
        {
            Value = Values.Serialize(sibling.Value),
            TimeToLive = ValueExpiry.At(sibling.ExpiresAt).TtlParameter,
        });

        return new(HttpMethod.Put, key, Quorum: null) { Siblings = new() { Siblings = [.. items] } };
    }
}
