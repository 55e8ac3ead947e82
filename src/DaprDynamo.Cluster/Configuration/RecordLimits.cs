using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Configuration;

/// <summary>
/// Limits the size of one key's record. A client that keeps writing without reading creates a sibling with each write. These limits give
/// that client an error before the record becomes too large to replicate.
/// </summary>
/// <param name="MaxSiblings">The maximum number of siblings, 1 or more.</param>
/// <param name="MaxValuesSizeBytes">The maximum total size of the siblings' values, in bytes.</param>
public sealed record RecordLimits(int MaxSiblings, long MaxValuesSizeBytes)
{
    /// <summary>The default limits: 64 siblings and 8 MiB.</summary>
    public static readonly RecordLimits Default = new(MaxSiblings: 64, MaxValuesSizeBytes: 8 * 1024 * 1024);

    /// <summary>Whether a write may produce this record. A record with a single value is always allowed.</summary>
    public bool Allows(DottedVersionVectorSet record) =>
        record.Siblings.Length <= 1 || (record.Siblings.Length <= MaxSiblings && record.ValuesSizeBytes <= MaxValuesSizeBytes);
}
