using System.Buffers.Binary;
using System.Text;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// A key and its ring position. A key is 1 to 1,024 bytes of UTF-8. Its position is the first 64 bits of the MD5 hash of those bytes
/// (Dynamo, section 4.2).
/// </summary>
public sealed class Key : IEquatable<Key>, IComparable<Key>
{
    /// <summary>The longest key accepted, in bytes of UTF-8.</summary>
    public const int MaxSizeBytes = 1024;

    private const int SeparatorsOfGroup = 3;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    // The greatest character of each size in UTF-8, from one to four bytes.
    private static readonly Rune[] GreatestCharacters = [new(0x7F), new(0x7FF), new(0xFFFF), new(0x10FFFF)];

    private readonly byte[] _utf8;

    private Key(byte[] utf8)
    {
        _utf8 = utf8;
        RingPosition = PositionOf(utf8);
    }

    /// <summary>The key's ring position: the first 64 bits of the MD5 hash of its bytes.</summary>
    public ulong RingPosition { get; }

    /// <summary>The key's bytes, valid UTF-8.</summary>
    public ReadOnlyMemory<byte> Utf8 => _utf8;

    /// <summary>The key's hash (its ring position) as 16 hexadecimal digits. Logs show this hash instead of the key.</summary>
    public string HashText => RingPosition.ToString("x16", System.Globalization.CultureInfo.InvariantCulture);

    private static ReadOnlySpan<byte> GroupSeparator => "||"u8;

    /// <summary>Creates a key from a string.</summary>
    /// <exception cref="ArgumentException">The text is empty, too long, or holds an unpaired surrogate.</exception>
    public static Key FromText(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return FromUtf8(StrictUtf8.GetBytes(text));
    }

    /// <summary>Creates a key from a copy of the given bytes.</summary>
    /// <exception cref="ArgumentException">The bytes are empty, longer than <see cref="MaxSizeBytes"/>, or not valid UTF-8.</exception>
    public static Key FromUtf8(ReadOnlySpan<byte> utf8)
    {
        if (!TryFromUtf8(utf8, out var key))
        {
            throw new ArgumentException($"A key must be 1 to {MaxSizeBytes} bytes of valid UTF-8.", nameof(utf8));
        }

        return key;
    }

    /// <summary>Creates a key from a copy of the given bytes. Returns false if they are empty, too long, or not valid UTF-8.</summary>
    public static bool TryFromUtf8(ReadOnlySpan<byte> utf8, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out Key? key)
    {
        var valid = utf8.Length is > 0 and <= MaxSizeBytes && System.Text.Unicode.Utf8.IsValid(utf8);
        key = valid ? new Key(utf8.ToArray()) : null;
        return valid;
    }

    /// <inheritdoc/>
    public bool Equals(Key? other) => other is not null && RingPosition == other.RingPosition && _utf8.AsSpan().SequenceEqual(other._utf8);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Key);

    /// <inheritdoc/>
    public override int GetHashCode() => RingPosition.GetHashCode();

    /// <summary>Orders keys by their UTF-8 bytes, which is the order in which stores list them.</summary>
    public int CompareTo(Key? other) => other is null ? 1 : _utf8.AsSpan().SequenceCompareTo(other._utf8);

    /// <summary>Returns whether the key's bytes begin with a prefix. Every key begins with null.</summary>
    public bool StartsWith(Key? prefix) => prefix is null || _utf8.AsSpan().StartsWith(prefix._utf8);

    /// <summary>Returns the greatest valid key that starts with this one and does not exceed a size.</summary>
    internal Key GreatestExtension(int sizeBytes)
    {
        var utf8 = new byte[Math.Min(sizeBytes, MaxSizeBytes)];
        _utf8.CopyTo(utf8, 0);
        for (var filled = _utf8.Length; filled < utf8.Length;)
        {
            var character = GreatestCharacters[Math.Min(utf8.Length - filled, GreatestCharacters.Length) - 1];
            filled += character.EncodeToUtf8(utf8.AsSpan(filled));
        }

        return new(utf8);
    }

    /// <summary>
    /// Returns the ring position of the key's group, which is the text before its third <c>||</c>. Dapr names an actor's keys
    /// <c>app||type||id||name</c>, and reads and writes them together.
    /// </summary>
    /// <returns>Null if the key has fewer separators.</returns>
    internal ulong? FindGroupPosition()
    {
        var end = 0;
        for (var count = 0; count < SeparatorsOfGroup; count++)
        {
            var length = _utf8.AsSpan(end).IndexOf(GroupSeparator);
            if (length < 0)
            {
                return null;
            }

            end += length + GroupSeparator.Length;
        }

        return PositionOf(_utf8.AsSpan(0, end - GroupSeparator.Length));
    }

    private static ulong PositionOf(ReadOnlySpan<byte> utf8)
    {
        Span<byte> digest = stackalloc byte[Md5.HashSizeBytes];
        Md5.HashData(utf8, digest);
        return BinaryPrimitives.ReadUInt64BigEndian(digest);
    }

    /// <summary>The key as text.</summary>
    public override string ToString() => Encoding.UTF8.GetString(_utf8);

    /// <summary>Whether both are the same key.</summary>
    public static bool operator ==(Key? left, Key? right) => left is null ? right is null : left.Equals(right);

    /// <summary>Whether they are different keys.</summary>
    public static bool operator !=(Key? left, Key? right) => !(left == right);

    /// <summary>Whether the left key's bytes come before the right's.</summary>
    public static bool operator <(Key? left, Key? right) => left is null ? right is not null : left.CompareTo(right) < 0;

    /// <summary>Whether the left key's bytes come before the right's or are the same.</summary>
    public static bool operator <=(Key? left, Key? right) => left is null || left.CompareTo(right) <= 0;

    /// <summary>Whether the left key's bytes come after the right's.</summary>
    public static bool operator >(Key? left, Key? right) => !(left <= right);

    /// <summary>Whether the left key's bytes come after the right's or are the same.</summary>
    public static bool operator >=(Key? left, Key? right) => !(left < right);
}
