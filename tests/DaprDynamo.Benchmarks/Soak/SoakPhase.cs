namespace DaprDynamo.Benchmarks.Soak;

/// <summary>The phases of a soak, in order. Clients send requests in all except the first and the last.</summary>
internal enum SoakPhase
{
    Start,
    WarmUp,

    /// <summary>The level with which the later phases are compared.</summary>
    Steady,

    /// <summary>One node is stopped.</summary>
    Absence,

    /// <summary>That node catches up, and the others reap what had to wait for it.</summary>
    Recovery,
    SteadyAgain,
    Quiet,
}
