using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <content>Increments and patches.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Atomically adds an amount to a number, without rounding. A missing key or member counts as 0. The write is linearizable, and
    /// concurrent increments do not conflict. If a response is lost, the client retries with the same idempotency key, so the amount is
    /// not added twice. <see cref="PatchOptions.SkipReceipt"/> turns that off.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="amount">The amount to add; negative to subtract. Every <see cref="long"/> converts to it exactly.</param>
    /// <param name="path">
    /// The number's JSON Pointer, such as <c>/count</c>; empty if the whole value is the number. For a member of your own type, prefer
    /// <see cref="TypedIncrementExtensions.IncrementAsync"/>.
    /// </param>
    /// <param name="min">The lowest allowed result; null for no limit. A lower result rejects the increment.</param>
    /// <param name="max">The highest allowed result; null for no limit. A higher result rejects the increment.</param>
    /// <param name="options">The options; null to create a missing key, and to keep the expiry of an existing one.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>The new number, or which limit or condition has rejected the increment.</returns>
    /// <exception cref="ArgumentException">The key, the path or an option is invalid.</exception>
    /// <exception cref="DaprDynamoException">
    /// The target is not a number, the key has siblings, or the request failed; see <see cref="DaprDynamoException.Outcome"/>.
    /// </exception>
    public async Task<PatchResult> IncrementAsync(
        string key,
        decimal amount = 1,
        string path = "",
        decimal? min = null,
        decimal? max = null,
        PatchOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        var patch = new KeyPatch().Increment(path, amount, min, max);
        return await SendPatchAsync("Increment", key, patch, PatchOptions.ForIncrement(options), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Changes parts of a key's value in one linearizable write, without reading it first. If a response is lost, the client retries with
    /// the same idempotency key, so the patch is not applied twice.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="patch">The changes, usually a <see cref="KeyPatch{T}"/>.</param>
    /// <param name="options">The options; null to require an existing key, and to keep its expiry.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>The results of the patch's increments, or which test, limit or condition has rejected it.</returns>
    /// <exception cref="ArgumentException">The key or an option is invalid.</exception>
    /// <exception cref="DaprDynamoException">
    /// The patch is malformed or does not fit the value, the key is missing, or the request failed;
    /// see <see cref="DaprDynamoException.Outcome"/>.
    /// </exception>
    public async Task<PatchResult> PatchAsync(
        string key, KeyPatch patch, PatchOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(patch);
        return await SendPatchAsync("Patch", key, patch, options, cancellationToken).ConfigureAwait(false);
    }

    private Task<PatchResult> SendPatchAsync(
        string operation, string key, KeyPatch patch, PatchOptions? options, CancellationToken cancellationToken) => CallAsync(
        operation, KeyRequest.Patch(key, patch, options, Values), response => patch.ToResult(response, options, Json), cancellationToken);
}
