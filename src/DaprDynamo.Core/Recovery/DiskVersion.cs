namespace DaprDynamo.Core.Recovery;

/// <summary>
/// A state of a node's disk. Within one history, the disk has not been replaced or restored, and has lost no record. Only then does a
/// later state derive from an earlier one. A history also ends after about a year of changes, which only makes a purge more cautious.
/// </summary>
/// <param name="HistoryId">Distinguishes histories whose watermarks are equal, as after two restores of one snapshot.</param>
/// <param name="Watermark">See <see cref="DiskWatermarks"/>. Its high bits number the replacements and restores.</param>
public readonly record struct DiskVersion(ulong HistoryId, ulong Watermark)
{
    private const int Shift = 26;

    /// <summary>Returns whether the disk was neither replaced nor restored between two watermarks, as far as they show.</summary>
    public static bool AreContinuous(ulong watermark, ulong other) => watermark >> Shift == other >> Shift;

    /// <summary>
    /// Returns the first watermark after a restore. It skips a range, because an absent peer may remember a higher watermark than the given
    /// one, and must not be taken for the witness of another rollback.
    /// </summary>
    internal static ulong FirstAfterRestore(ulong watermark) => ((watermark >> Shift) + 2) << Shift;

    internal bool HasSameHistoryAs(DiskVersion other) => HistoryId == other.HistoryId && AreContinuous(Watermark, other.Watermark);
}
