using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Merkle;

/// <summary>
/// The leaves of a partition's <see cref="HashTree"/>, which writes update in place. They are copied only when the tree is read, which is
/// far less frequent. Not thread-safe.
/// </summary>
/// <param name="start">The initial leaves; null for an empty tree.</param>
public sealed class MutableHashTree(HashTree? start = null)
{
    private readonly ulong[] _leaves = start?.Leaves.ToArray() ?? new ulong[HashTree.LeafCount];
    private HashTree? _snapshot;

    /// <summary>The tree as it is now. Later changes do not affect the returned object.</summary>
    public HashTree Snapshot => _snapshot ??= HashTree.FromLeaves([.. _leaves]);

    /// <summary>Applies a change of one key's record.</summary>
    /// <param name="before">The digest of the old record; 0 if the key had none.</param>
    /// <param name="after">The digest of the new record; 0 if the record was removed.</param>
    public void ApplyRecordChange(Key key, ulong before, ulong after)
    {
        _leaves[HashTree.LeafIndexOf(key)] ^= before ^ after;
        _snapshot = null;
    }
}
