using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Text;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>Validates keys, and builds their URLs.</summary>
internal static class KeyAddress
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the path and query of a key, relative to the base address.</summary>
    /// <param name="key">A key that has passed <see cref="ThrowIfInvalidKey"/>.</param>
    /// <param name="parameters">The query parameters. Those whose value is null are omitted.</param>
    internal static string Of(string key, params ReadOnlySpan<(string Name, string? Value)> parameters)
    {
        var isPlain = IsSafeInUrlPath(key);
        var address = new StringBuilder(KeyApi.PathPrefix).Append(isPlain ? key : Base64Url.EncodeToString(StrictUtf8.GetBytes(key)));
        var encoding = (KeyApi.EncodingParameter, isPlain ? null : KeyApi.Base64UrlEncoding);
        var separator = '?';
        foreach (var (name, value) in (ReadOnlySpan<(string, string?)>)[encoding, .. parameters])
        {
            if (value is not null)
            {
                address.Append(separator).Append(name).Append('=').Append(Uri.EscapeDataString(value));
                separator = '&';
            }
        }

        return address.ToString();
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
        key.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '~' or '.') && !key.All(letter => letter == '.');
}
