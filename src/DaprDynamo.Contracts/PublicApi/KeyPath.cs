using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace DaprDynamo.Contracts.PublicApi;

/// <summary>
/// Extracts the key from a raw request target. A key is everything after <c>/v1/</c>, percent-decoded once. ASP.NET Core's decoded path
/// cannot be used for this, because it leaves <c>%2F</c> encoded and resolves <c>..</c> segments.
/// </summary>
public static class KeyPath
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Finds the encoded key in a request target.</summary>
    /// <param name="target">
    /// The request target, in origin form (<c>/v1/a?b</c>) or absolute form (<c>http://host/v1/a?b</c>). See RFC 9112, section 3.2.
    /// </param>
    /// <param name="encodedKey">The key, still percent-encoded.</param>
    /// <returns>False if the target's path does not start with <see cref="KeyApi.PathPrefix"/>.</returns>
    public static bool TryFind(string target, [NotNullWhen(true)] out string? encodedKey)
    {
        var path = PathOf(target);
        encodedKey = path.StartsWith(KeyApi.PathPrefix, StringComparison.Ordinal) ? path[KeyApi.PathPrefix.Length..].ToString() : null;
        return encodedKey is not null;
    }

    /// <summary>Decodes and validates an encoded key.</summary>
    /// <param name="encodedKey">The encoded key, as returned by <see cref="TryFind"/>.</param>
    /// <param name="isBase64Url">Whether the key is encoded in base64url (<c>?encoding=base64url</c>).</param>
    /// <param name="utf8">The decoded key: 1 to <see cref="KeyApi.MaxKeySizeBytes"/> bytes of valid UTF-8.</param>
    /// <param name="problem">An error message for the client; null if the key is valid.</param>
    /// <returns>False if the key is invalid.</returns>
    public static bool TryDecode(
        string encodedKey, bool isBase64Url, [NotNullWhen(true)] out byte[]? utf8, [NotNullWhen(false)] out string? problem)
    {
        ArgumentNullException.ThrowIfNull(encodedKey);
        problem = null;
        if (!TryPercentDecode(encodedKey, out var bytes))
        {
            problem = "The key is not percent-encoded correctly.";
        }
        else if (isBase64Url && !TryBase64UrlDecode(bytes, out bytes))
        {
            problem = "The key is not valid base64url without padding.";
        }
        else if (bytes.Length is 0 or > KeyApi.MaxKeySizeBytes)
        {
            problem = SizeDetail(bytes.Length);
        }
        else if (!Utf8.IsValid(bytes))
        {
            problem = "The key is not valid UTF-8.";
        }

        utf8 = problem is null ? bytes : null;
        return utf8 is not null;
    }

    /// <summary>Decodes the value of a query parameter, in which <c>+</c> represents a space.</summary>
    /// <returns>False if the value is not correctly percent-encoded, or is not valid UTF-8.</returns>
    public static bool TryDecodeParameter(string text, out byte[] utf8)
    {
        ArgumentNullException.ThrowIfNull(text);
        return TryPercentDecode(text.Replace('+', ' '), out utf8) && Utf8.IsValid(utf8);
    }

    /// <summary>
    /// Returns whether a request target's path is exactly <see cref="KeyApi.Path"/>, the path of operations on multiple keys.
    /// </summary>
    /// <param name="target">The request target, in origin form or absolute form.</param>
    public static bool IsOfManyKeys(string target) => PathOf(target) is KeyApi.Path;

    /// <summary>Returns the path of a request target, without decoding or normalizing it.</summary>
    private static ReadOnlySpan<char> PathOf(string target)
    {
        ArgumentNullException.ThrowIfNull(target);
        var end = target.AsSpan().IndexOfAny('?', '#');
        var path = target.AsSpan(0, end < 0 ? target.Length : end);
        if (path is not ['/', ..] && path.IndexOf("://", StringComparison.Ordinal) is > 0 and var scheme)
        {
            var afterScheme = path[(scheme + "://".Length)..];
            var slash = afterScheme.IndexOf('/');
            path = slash < 0 ? "/" : afterScheme[slash..];
        }

        return path;
    }

    /// <summary>Checks whether the store accepts a key, without sending a request.</summary>
    /// <param name="key">The key itself, not its encoded form.</param>
    /// <returns>An error message if the key is empty or too long, or contains an unpaired surrogate; null if the key is valid.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public static string? FindError(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        try
        {
            var sizeBytes = StrictUtf8.GetByteCount(key);
            return sizeBytes is 0 or > KeyApi.MaxKeySizeBytes ? SizeDetail(sizeBytes) : null;
        }
        catch (EncoderFallbackException)
        {
            return "A key cannot contain an unpaired surrogate.";
        }
    }

    /// <summary>Returns the error message for a key that is empty or too long.</summary>
    /// <param name="sizeBytes">The size of the key, in bytes of UTF-8.</param>
    public static string SizeDetail(int sizeBytes) =>
        string.Create(CultureInfo.InvariantCulture, $"A key must be 1 to {KeyApi.MaxKeySizeBytes} bytes of UTF-8, not {sizeBytes}.");

    private static bool TryPercentDecode(string text, out byte[] bytes)
    {
        var raw = Encoding.UTF8.GetBytes(text);
        var size = 0;
        for (var i = 0; i < raw.Length; i++)
        {
            if (raw[i] != '%')
            {
                raw[size++] = raw[i];
            }
            else if (i + 2 < raw.Length && char.IsAsciiHexDigit((char)raw[i + 1]) && char.IsAsciiHexDigit((char)raw[i + 2]))
            {
                raw[size++] = (byte)((Convert.FromHexString([(char)raw[i + 1], (char)raw[i + 2]]))[0]);
                i += 2;
            }
            else
            {
                bytes = [];
                return false;
            }
        }

        bytes = size == raw.Length ? raw : raw[..size];
        return true;
    }

    private static bool TryBase64UrlDecode(ReadOnlySpan<byte> text, out byte[] bytes)
    {
        bytes = [];
        if (!Base64Url.IsValid(text) || text.ContainsAny("= \t\r\n"u8))
        {
            return false;
        }

        bytes = Base64Url.DecodeFromUtf8(text);
        return true;
    }
}
