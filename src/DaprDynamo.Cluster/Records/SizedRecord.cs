namespace DaprDynamo.Cluster.Records;

/// <summary>The result of a read with a size limit.</summary>
/// <param name="Record">The record; null if there is none, or if it exceeds the limit.</param>
/// <param name="SizeBytes">The total size of the record's values; 0 if there is no record.</param>
public readonly record struct SizedRecord(StoredRecord? Record, int SizeBytes)
{
    /// <summary>Whether there is a record, which exceeds the limit.</summary>
    public bool IsTooLarge => Record is null && SizeBytes > 0;

    /// <summary>Applies the limit to a record that is already in memory.</summary>
    public static SizedRecord Of(StoredRecord? record, int maxSizeBytes)
    {
        var sizeBytes = (int)(record?.Versions.ValuesSizeBytes ?? 0);
        return new(sizeBytes <= maxSizeBytes ? record : null, sizeBytes);
    }
}
