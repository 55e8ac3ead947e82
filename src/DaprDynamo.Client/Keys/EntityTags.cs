using System.Net.Http.Headers;
using DaprDynamo.Client.Http;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Parses the store's ETags. The store issues only strong ETags, but a compressing proxy such as nginx marks them as weak (<c>W/"..."</c>),
/// and a weak ETag never satisfies <c>If-Match</c>. The text in quotation marks is unchanged, so removing the mark restores the ETag.
/// </summary>
internal static class EntityTags
{
    // The longest ETag that a caller may pass; the store's own are far shorter. Without this check, a server would reject the oversized
    // header without naming the cause.
    private const int MaxLength = 1024;

    /// <summary>Parses an ETag that a caller has passed, or <c>*</c>.</summary>
    /// <exception cref="ArgumentException">The text is not exactly one ETag, or cannot be sent in a header.</exception>
    internal static EntityTagHeaderValue Parse(string etag)
    {
        ArgumentNullException.ThrowIfNull(etag);
        if (etag == EntityTagHeaderValue.Any.Tag)
        {
            return EntityTagHeaderValue.Any;
        }

        if (etag.Length > MaxLength)
        {
            throw Invalid($"it has {etag.Length} characters");
        }

        if (!NodeRequests.IsValidHeaderValue(etag.AsSpan().Trim()))
        {
            throw Invalid("it contains a control character or a character that is not ASCII");
        }

        return EntityTagHeaderValue.TryParse(etag, out var tag)
            ? ToStrong(tag)
            : throw Invalid(etag.Length == 0 ? "it is empty" : "it is not a single string in quotation marks");

        static ArgumentException Invalid(string cause) => new(
            $"The ETag is invalid: {cause}. Pass the ETag exactly as the read returned it, including the quotation marks.", nameof(etag));
    }

    /// <summary>
    /// Returns a response's ETag. The ETag in the body takes precedence, because a proxy can change or remove the header. A response
    /// without a body has only the header.
    /// </summary>
    /// <returns>Null if the response has no ETag.</returns>
    internal static EntityTagHeaderValue? Of(HttpResponseMessage response, string? etagInBody)
    {
        var tag = EntityTagHeaderValue.TryParse(etagInBody, out var parsed) ? parsed : response.Headers.ETag;
        return tag is null ? null : ToStrong(tag);
    }

    private static EntityTagHeaderValue ToStrong(EntityTagHeaderValue tag) => tag.IsWeak ? new EntityTagHeaderValue(tag.Tag) : tag;
}
