namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>Lets a host find out that its log is incomplete, which the log itself cannot reliably say.</summary>
public sealed class DroppedLogEvents
{
    private readonly LogDestinations _destinations;

    internal DroppedLogEvents(LogDestinations destinations) => _destinations = destinations;

    /// <summary>The events that all destinations together have dropped since the start.</summary>
    public long Count => _destinations.DroppedEventCount;
}
