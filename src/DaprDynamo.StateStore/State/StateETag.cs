using DaprDynamo.StateStore.Protocol;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Converts between the store's HTTP ETags and Dapr's. Dapr's have no quotation marks, so that applications can put them into JSON as they
/// are.
/// </summary>
internal static class StateETag
{
    // The store's own ETags have 22 characters.
    private const int MaxLength = 256;

    /// <summary>Converts the ETag of a read; null if the key has no value.</summary>
    internal static ETag? FromHttp(string? etag) => etag is null ? null : new() { Text = etag.Trim('"') };

    /// <summary>
    /// Converts the ETag of a write, with or without quotation marks. A well-formed ETag that the store never issued, including <c>*</c>,
    /// is accepted here and matches no key.
    /// </summary>
    /// <returns>The quoted ETag; null if the request has none, or an empty one.</returns>
    /// <exception cref="Grpc.Core.RpcException">The ETag is malformed.</exception>
    internal static string? ToHttp(ETag? etag)
    {
        if (etag is not { Text.Length: > 0 })
        {
            return null;
        }

        var text = etag.Text is ['"', .. var unquoted, '"'] ? unquoted : etag.Text;
        var isWellFormed = text.Length is > 0 and <= MaxLength
            && !text.AsSpan().ContainsAnyExceptInRange('!', '~')
            && !text.AsSpan().ContainsAny('"', '\\');
        return isWellFormed ? $"\"{text}\"" : throw StateErrors.InvalidETag("The ETag is malformed. Pass it as a read returned it.");
    }
}
