namespace DaprDynamo.Portal.Live;

/// <summary>
/// Allows an error to be logged once, after it has persisted for a grace period. This suppresses transient errors, such as nodes that are
/// still starting.
/// </summary>
/// <param name="gracePeriod">How long the error must persist before it is logged.</param>
internal sealed class PersistentErrorLogGate(TimeSpan gracePeriod, TimeProvider time)
{
    private long? _firstErrorTimestamp;
    private bool _isLogged;

    /// <summary>Records an occurrence of the error.</summary>
    /// <returns>True if the caller should log the error now.</returns>
    internal bool RecordError()
    {
        _firstErrorTimestamp ??= time.GetTimestamp();
        if (_isLogged || time.GetElapsedTime(_firstErrorTimestamp.Value) < gracePeriod)
        {
            return false;
        }

        _isLogged = true;
        return true;
    }

    /// <summary>Records that the error has cleared.</summary>
    internal void Reset()
    {
        _firstErrorTimestamp = null;
        _isLogged = false;
    }
}
