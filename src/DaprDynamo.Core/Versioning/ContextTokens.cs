using System.Buffers;
using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Versioning;

/// <summary>
/// Encodes a causal context as the opaque <c>clock</c> that clients hold: a version vector and its HMAC, in URL-safe base64 (RFC 4648,
/// section 5). The HMAC rejects a clock from another key or cluster, which would overwrite siblings that the client never read, and a
/// forged clock, which could cover writes that were never made.
/// </summary>
public sealed class ContextTokens
{
    private const byte FormatVersion = 2;
    private const int SignatureSizeBytes = 16;
    private const int MaxRetainedBufferSizeBytes = 16 * 1024;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _messageBuffer;

    private readonly byte[] _secret;

    // A pool of HMAC instances, because creating one costs more than computing a signature.
    private readonly ConcurrentBag<IncrementalHash> _hmacPool = [];

    /// <summary>Creates the codec for one cluster.</summary>
    /// <param name="secrets">
    /// The strings from which the HMAC key is derived. They must be secret, and equal on all members and across restarts.
    /// </param>
    public ContextTokens(params string[] secrets)
    {
        ArgumentNullException.ThrowIfNull(secrets);
        _secret = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', secrets)));
    }

    /// <summary>Encodes and signs a key's causal context.</summary>
    public string Encode(Key key, VersionVector context)
    {
        var message = BeginSignedMessage(key);
        var tokenOffset = message.WrittenCount;
        message.Write([FormatVersion]);
        VersionVectorCodec.Write(message, context);
        Span<byte> hash = stackalloc byte[HMACSHA256.HashSizeInBytes];
        ComputeHmac(message.WrittenSpan, hash);
        message.Write(hash[..SignatureSizeBytes]);
        return Base64Url.EncodeToString(message.WrittenSpan[tokenOffset..]);
    }

    /// <summary>
    /// Verifies the signature of a <c>clock</c> string that a client sent, and decodes its causal context. Returns false if this cluster
    /// did not issue the string for this key.
    /// </summary>
    public bool TryDecode(Key key, string? token, [NotNullWhen(true)] out VersionVector? context)
    {
        context = null;
        if (string.IsNullOrEmpty(token) || token.AsSpan().ContainsAny("= \t\r\n") || !Base64Url.IsValid(token))
        {
            return false;
        }

        var bytes = Base64Url.DecodeFromChars(token).AsSpan();
        if (bytes.Length <= SignatureSizeBytes || bytes[0] != FormatVersion || !HasValidSignature(key, bytes))
        {
            return false;
        }

        // Parse without error handling: the signature is valid, so Encode wrote these bytes. Offset 1 skips the format byte.
        var offset = 1;
        context = VersionVectorCodec.ReadVector(bytes[..^SignatureSizeBytes], ref offset);
        return true;
    }

    /// <summary>Returns this thread's buffer with the start of the signed message: the key and its length. The token follows.</summary>
    private static ArrayBufferWriter<byte> BeginSignedMessage(Key key)
    {
        if (_messageBuffer is not { Capacity: <= MaxRetainedBufferSizeBytes })
        {
            _messageBuffer = new(256);
        }

        _messageBuffer.ResetWrittenCount();
        Varint.Write(_messageBuffer, (ulong)key.Utf8.Length);
        _messageBuffer.Write(key.Utf8.Span);
        return _messageBuffer;
    }

    private bool HasValidSignature(Key key, ReadOnlySpan<byte> token)
    {
        var message = BeginSignedMessage(key);
        message.Write(token[..^SignatureSizeBytes]);
        Span<byte> hash = stackalloc byte[HMACSHA256.HashSizeInBytes];
        ComputeHmac(message.WrittenSpan, hash);
        return CryptographicOperations.FixedTimeEquals(token[^SignatureSizeBytes..], hash[..SignatureSizeBytes]);
    }

    // Takes the message in one piece, because each piece would cost a call into the native cryptography library.
    private void ComputeHmac(ReadOnlySpan<byte> message, Span<byte> hash)
    {
        var hmac = _hmacPool.TryTake(out var pooled) ? pooled : IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _secret);
        hmac.AppendData(message);
        hmac.GetHashAndReset(hash);
        _hmacPool.Add(hmac);
    }
}
