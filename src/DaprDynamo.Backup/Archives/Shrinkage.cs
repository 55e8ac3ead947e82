namespace DaprDynamo.Backup.Archives;

/// <summary>Recognizes a backup of a cluster whose keys were deleted by mistake. It must not displace the last one that has them.</summary>
internal static class Shrinkage
{
    /// <summary>Whether a later backup has less than half of an earlier one's keys or bytes.</summary>
    internal static bool IsSuspicious(long earlier, long later) => later * 2 < earlier;
}
