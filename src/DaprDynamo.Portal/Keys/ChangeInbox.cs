namespace DaprDynamo.Portal.Keys;

/// <summary>Describes the changes that a page wants to receive.</summary>
/// <param name="Prefix">The prefix of all keys that the page shows.</param>
/// <param name="Follows">Whether the page wants the changes of a key with the prefix. Other threads call it for every event.</param>
internal sealed record KeyInterest(string Prefix, Func<string, bool> Follows);

/// <summary>The changes that an inbox has collected.</summary>
/// <param name="HasGap">Whether changes may have been missed, so that the page must read its keys again.</param>
/// <param name="Keys">The changed keys, each with whether it had a value after its latest change.</param>
internal sealed record KeyChanges(bool HasGap, IReadOnlyDictionary<string, bool> Keys);

/// <summary>Collects the names of the keys that have changed, until a page takes them. Thread-safe.</summary>
/// <param name="onChanged">Called on any thread when the status changes, or there is something to take. It must not block or throw.</param>
internal sealed class ChangeInbox(KeyInterest interest, Action onChanged)
{
    /// <summary>The maximum number of keys. An inbox that exceeds it reports a gap instead.</summary>
    internal const int MaxKeys = 25_000;

    private readonly Lock _lock = new();
    private Dictionary<string, bool> _keys = new(StringComparer.Ordinal);
    private bool _hasGap;

    internal string Prefix => interest.Prefix;

    /// <summary>Returns the changes since the previous call.</summary>
    internal KeyChanges Take()
    {
        lock (_lock)
        {
            var changes = new KeyChanges(_hasGap, _keys);
            _keys = new(StringComparer.Ordinal);
            _hasGap = false;
            return changes;
        }
    }

    internal void ReportChange(string key, bool hasValue)
    {
        if (!key.StartsWith(Prefix, StringComparison.Ordinal) || !interest.Follows(key))
        {
            return;
        }

        int count;
        lock (_lock)
        {
            _keys[key] = hasValue;
            count = _keys.Count;
        }

        if (count > MaxKeys)
        {
            ReportGap();
        }
        else if (count == 1)
        {
            onChanged();
        }
    }

    internal void ReportGap()
    {
        lock (_lock)
        {
            _hasGap = true;
            _keys.Clear();
        }

        onChanged();
    }

    internal void ReportStatusChange() => onChanged();
}
