using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Checks that the indexes of values find the records. Checksums cannot reveal a missing row, which a disk leaves behind when it loses a
/// write.
/// </summary>
internal static class TermVerifier
{
    /// <param name="keys">Keys whose records are intact in the session's snapshot, and are in no memtable.</param>
    /// <exception cref="InvalidDataException">An index is corrupt, or lacks a term.</exception>
    public static void Verify(ReadSession session, IEnumerable<Key> keys)
    {
        foreach (var index in StoredIndex.SelectComplete(session.ValueIndexes.ReadAll()))
        {
            foreach (var key in keys.Where(index.Definition.Covers))
            {
                var isFound = index.Definition.TermsOf(session.Records.FindIntact(key)?.Versions).All(term => Has(index, term, key));
                if (!isFound && !Has(index, IndexDefinition.UnknownTerm, key))
                {
                    throw new InvalidDataException($"An index of values lacks the key with the hash {key.HashText}.");
                }
            }
        }

        bool Has(StoredIndex index, long term, Key key) => session.Terms.Read(index.Id, term, new(key), limit: 1).Contains(key);
    }
}
