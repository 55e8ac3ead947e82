namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Divides disk watermarks into histories, within which a disk has neither been replaced nor restored. Only then does a later state of the
/// disk derive from an earlier one. A history also ends after about a year of changes, which only makes a purge more cautious.
/// </summary>
internal static class DiskHistory
{
    private const int Shift = 26;

    internal static bool IsSame(ulong watermark, ulong other) => watermark >> Shift == other >> Shift;

    /// <summary>
    /// Returns the first watermark of a new history. It skips one, because an absent peer may remember a higher watermark than the given
    /// one, and must not be taken for the witness of another rollback.
    /// </summary>
    internal static ulong BeginAfter(ulong watermark) => ((watermark >> Shift) + 2) << Shift;
}
