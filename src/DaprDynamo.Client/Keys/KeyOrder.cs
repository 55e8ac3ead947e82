namespace DaprDynamo.Client.Keys;

/// <summary>
/// Orders keys by their UTF-8 bytes, as nodes do. .NET's ordinal order differs for characters above U+FFFF, such as emoji.
/// </summary>
internal sealed class KeyOrder : IComparer<string>
{
    internal static KeyOrder Instance { get; } = new();

    public int Compare(string? x, string? y)
    {
        ArgumentNullException.ThrowIfNull(x);
        ArgumentNullException.ThrowIfNull(y);
        var same = x.AsSpan().CommonPrefixLength(y);
        return same == x.Length || same == y.Length ? x.Length.CompareTo(y.Length) : RankOf(x[same]).CompareTo(RankOf(y[same]));
    }

    // Surrogates encode code points above U+FFFF, so they must sort after all other UTF-16 code units.
    private static int RankOf(char letter) => char.IsSurrogate(letter) ? letter + char.MaxValue : letter;
}
