using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;

namespace DaprDynamo.Core.Filtering;

/// <summary>The latest change of one index.</summary>
/// <param name="Version">Orders the changes. It is the time in milliseconds since 1970, unless an earlier change had a later one.</param>
public sealed record IndexChange(IndexDefinition Index, long Version, bool IsRemoval);

/// <summary>
/// The indexes that a cluster wants. The last change of each index wins, so catalogs merge in any order, and changes of different indexes
/// never undo each other.
/// </summary>
public sealed class IndexCatalog
{
    /// <summary>The number of indexes at which no more can be added.</summary>
    public const int MaxIndexCount = 32;

    // A node that has missed an older removal brings that index back, which changes no result.
    private const int MaxRemovalCount = 64;

    private IndexCatalog(ImmutableArray<IndexChange> changes)
    {
        Changes = changes;
        Indexes = [.. changes.Where(static change => !change.IsRemoval).Select(static change => change.Index)];
        var text = string.Concat(changes.Select(static change => FormattableString.Invariant(
            $"{change.Version} {change.IsRemoval} {change.Index.Prefix?.HashText} {change.Index.Path.Text}\n")));
        Digest = changes.IsEmpty ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    /// <summary>The catalog of a cluster that has never had an index.</summary>
    public static IndexCatalog Empty { get; } = new([]);

    /// <summary>The latest change of each index, including recent removals.</summary>
    public ImmutableArray<IndexChange> Changes { get; }

    /// <summary>The indexes, ordered by prefix and path.</summary>
    public ImmutableArray<IndexDefinition> Indexes { get; }

    /// <summary>A hash of the changes, from which nodes see that their catalogs differ; 0 if there are none.</summary>
    public ulong Digest { get; }

    /// <summary>Adds or removes an index, with a version that overrides every change in this catalog.</summary>
    public IndexCatalog With(IndexDefinition index, bool isRemoval, long nowMs) =>
        Merge([new(index, Changes.Select(static change => change.Version + 1).Append(nowMs).Max(), isRemoval)]);

    /// <summary>Combines this catalog with the changes of another.</summary>
    public IndexCatalog Merge(IEnumerable<IndexChange> changes)
    {
        List<IndexChange> latest =
        [
            .. Changes.Concat(changes)
                .GroupBy(static change => change.Index)
                .Select(static all => all.MaxBy(static change => (change.Version, change.IsRemoval))!)
                .OrderBy(static change => change.Index.Prefix)
                .ThenBy(static change => change.Index.Path.Text, StringComparer.Ordinal),
        ];
        var forgotten = latest.Where(static change => change.IsRemoval)
            .OrderByDescending(static change => change.Version)
            .Skip(MaxRemovalCount);
        return new([.. latest.Except(forgotten)]);
    }
}
