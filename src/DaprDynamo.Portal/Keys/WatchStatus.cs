namespace DaprDynamo.Portal.Keys;

/// <summary>Whether a page currently learns of changes to its keys.</summary>
public enum WatchState
{
    /// <summary>The first attempt to open the watch is in progress.</summary>
    Connecting,

    /// <summary>Changes arrive within seconds.</summary>
    Live,

    /// <summary>Changes arrive, but the page cannot read the changed keys fast enough.</summary>
    Behind,

    /// <summary>The watch was rejected or has ended. The portal keeps trying to open it.</summary>
    Interrupted,
}

/// <summary>The state of a page's watch.</summary>
/// <param name="State">Whether changes arrive.</param>
/// <param name="Reason">Why the watch is interrupted; null in every other state.</param>
public sealed record WatchStatus(WatchState State, string? Reason = null)
{
    /// <summary>The initial status.</summary>
    public static WatchStatus Connecting { get; } = new(WatchState.Connecting);
}
