using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>Validates keys, and builds their URLs.</summary>
internal static class KeyAddress
{
    private const int TypicalAddressLength = 256;

    private static readonly SearchValues<char> UnreservedCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_~.");

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the path and query of a key, relative to the base address.</summary>
    /// <param name="key">A key that has passed <see cref="ThrowIfInvalidKey"/>.</param>
    /// <param name="parameters">The query parameters. Those whose value is null are omitted.</param>
    internal static string Of(string key, params ReadOnlySpan<(string Name, string? Value)> parameters)
    {
        var isPlain = IsSafeInUrlPath(key);
        var address = new DefaultInterpolatedStringHandler(0, 0, CultureInfo.InvariantCulture, stackalloc char[TypicalAddressLength]);
        address.AppendLiteral(KeyApi.PathPrefix);
        address.AppendLiteral(isPlain ? key : Base64Url.EncodeToString(StrictUtf8.GetBytes(key)));
        address.AppendLiteral(isPlain ? "" : $"?{KeyApi.EncodingParameter}={KeyApi.Base64UrlEncoding}");
        var separator = isPlain ? "?" : "&";
        foreach (var (name, value) in parameters)
        {
            if (value is not null)
            {
                address.AppendLiteral(separator);
                address.AppendLiteral(name);
                address.AppendLiteral("=");
                address.AppendLiteral(Uri.EscapeDataString(value));
                separator = "&";
            }
        }

        return address.ToStringAndClear();
    }

    /// <summary>Throws if the store would reject a key.</summary>
    /// <exception cref="ArgumentException">The key is null, empty or too long, or contains an unpaired surrogate.</exception>
    internal static void ThrowIfInvalidKey(string key, [CallerArgumentExpression(nameof(key))] string? parameterName = null)
    {
        ArgumentNullException.ThrowIfNull(key, parameterName);
        if (KeyPath.FindError(key) is { } error)
        {
            throw new ArgumentException(error, parameterName);
        }
    }

    /// <summary>
    /// Throws if a key or prefix cannot be encoded as UTF-8. URL encoding would silently replace an unpaired surrogate with U+FFFD, and so
    /// select other keys.
    /// </summary>
    /// <returns>The size of the text in bytes of UTF-8.</returns>
    /// <exception cref="ArgumentException">The text is null, or contains an unpaired surrogate.</exception>
    internal static int ValidateAndCountUtf8Bytes(string text, [CallerArgumentExpression(nameof(text))] string? parameterName = null)
    {
        ArgumentNullException.ThrowIfNull(text, parameterName);
        try
        {
            return StrictUtf8.GetByteCount(text);
        }
        catch (EncoderFallbackException malformed)
        {
            throw new ArgumentException("A key cannot contain an unpaired surrogate.", parameterName, malformed);
        }
    }

    /// <summary>
    /// Whether a key can appear in a path unencoded. Sidecars and proxies decode and normalize paths, so a key that they could alter is
    /// sent in base64url.
    /// </summary>
    private static bool IsSafeInUrlPath(string key) =>
        !key.AsSpan().ContainsAnyExcept(UnreservedCharacters) && key.AsSpan().ContainsAnyExcept('.');
}
