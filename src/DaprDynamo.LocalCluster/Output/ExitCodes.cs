namespace DaprDynamo.LocalCluster.Output;

/// <summary>What the tool ends with, so that scripts can tell failures apart. They never change.</summary>
internal static class ExitCodes
{
    /// <summary>It is done.</summary>
    internal const int Done = 0;

    /// <summary>It failed for a reason that none of the others names.</summary>
    internal const int Failed = 1;

    /// <summary>The arguments or settings are wrong.</summary>
    internal const int BadArguments = 2;

    /// <summary>The key has no value, or the cluster no such node.</summary>
    internal const int NotFound = 3;

    /// <summary>Nothing was written, as the key holds something else than the command expects.</summary>
    internal const int ConditionNotMet = 4;

    /// <summary>The cluster could not be reached or is too busy, and nothing was changed.</summary>
    internal const int Unavailable = 5;

    /// <summary>The answer was lost, or too few replicas answered: the change may have taken effect.</summary>
    internal const int OutcomeUnknown = 6;

    /// <summary>The token is missing or wrong.</summary>
    internal const int Unauthorized = 7;

    /// <summary>The node must not be stopped, or must not lose its disk.</summary>
    internal const int Unsafe = 8;

    /// <summary>The node cannot determine whether it is safe to stop.</summary>
    internal const int SafetyUnknown = 9;

    /// <summary>Ended by Ctrl-C, as shells have it.</summary>
    internal const int Interrupted = 130;

    /// <summary>All of them with their meaning, for <c>--help</c>.</summary>
    internal static IReadOnlyList<(int Code, string Meaning)> All { get; } =
    [
        (Done, "Success"),
        (Failed, "Failed for another reason"),
        (BadArguments, "Invalid arguments or settings"),
        (NotFound, "The key has no value, or there is no such node"),
        (ConditionNotMet, "A precondition failed or a write conflicted; nothing was written"),
        (Unavailable, "The cluster is unavailable or overloaded; nothing was changed"),
        (OutcomeUnknown, "The outcome is unknown: a write may have taken effect"),
        (Unauthorized, "The token is missing or wrong"),
        (Unsafe, "ok-to-stop: the action is not safe"),
        (SafetyUnknown, "ok-to-stop: the node cannot determine whether the action is safe"),
        (Interrupted, "Interrupted with Ctrl-C"),
    ];
}
