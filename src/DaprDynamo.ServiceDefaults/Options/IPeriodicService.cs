namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>A service that repeats its work at least once a minute, and lets its host notice if the work stops.</summary>
public interface IPeriodicService
{
    /// <summary>The name under which operators see the work.</summary>
    string LoopName { get; }

    /// <summary>Called after each pass.</summary>
    Action? OnPassCompleted { get; set; }
}
