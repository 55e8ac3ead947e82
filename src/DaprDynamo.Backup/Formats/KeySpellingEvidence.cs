namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Decides whether a JSON property whose name only resembles the key's name holds the key. It does in a file that merely spells the name
/// differently. It does not if the file shows two different properties, as MongoDB's <c>_id</c> beside an application's <c>id</c>.
/// </summary>
internal sealed class KeySpellingEvidence
{
    private bool _hasExactName;
    private bool _hasBothNames;
    private bool _hasAcceptedName;
    private bool _hasAcceptedUnderscore;

    /// <summary>Whether a later record has shown that an accepted name is another property. The file must then be read again.</summary>
    internal bool HasLateEvidence => (_hasAcceptedName && _hasBothNames) || (_hasAcceptedUnderscore && _hasExactName);

    /// <summary>Records the property names of a record that has the exact name.</summary>
    internal void AddRecord(string wanted, IEnumerable<string> names)
    {
        _hasExactName = true;
        _hasBothNames = _hasBothNames || names.Any(name => name != wanted && FieldNames.AreSimilar(wanted, name));
    }

    /// <summary>Returns whether a similar name counts as the wanted one so far, and remembers that a record depends on that.</summary>
    internal bool TryAccept(string wanted, string similar)
    {
        // By convention, a leading underscore marks a database's own property.
        var differsInUnderscore = wanted.StartsWith('_') != similar.StartsWith('_');
        if (_hasBothNames || (differsInUnderscore && _hasExactName))
        {
            return false;
        }

        _hasAcceptedName = true;
        _hasAcceptedUnderscore |= differsInUnderscore;
        return true;
    }
}
