using DaprDynamo.Core.Ring;

namespace DaprDynamo.Simulation.Mirrors;

/// <summary>What a run's faults and limits allow its mirrors to expect. Each level includes the previous ones.</summary>
internal enum MirrorPromise
{
    /// <summary>Every event reports a real state, and each mirror equals the store after healing.</summary>
    Convergence,

    /// <summary>No log loses entries, so a position of up to ten minutes never causes a gap.</summary>
    NoGaps,

    /// <summary>Nothing fails, so every change arrives within seconds, with the right kind.</summary>
    Healthy,
}

/// <summary>The clients that mirror a prefix in a run.</summary>
/// <param name="Count">How many there are.</param>
/// <param name="Prefix">The prefix; null for all keys.</param>
/// <param name="Promise">What they can expect.</param>
internal sealed record MirrorOptions(int Count, Key? Prefix, MirrorPromise Promise)
{
    /// <summary>The mean time after which a mirror disconnects of its own accord; null for never.</summary>
    public TimeSpan? MeanConnectedTime { get; init; }

    /// <summary>The longest time for which it then stays disconnected.</summary>
    public TimeSpan MaxDisconnectedTime { get; init; }

    /// <summary>The share of the connections that are read slowly.</summary>
    public double SlowShare { get; init; }
}
