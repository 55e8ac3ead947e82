namespace DaprDynamo.Tool.Output;

/// <summary>The tool's exit codes. Scripts depend on them, so their values must never change.</summary>
internal static class ExitCodes
{
    /// <summary>The command succeeded.</summary>
    internal const int Success = 0;

    /// <summary>The command failed for a reason that has no code of its own.</summary>
    internal const int Failed = 1;

    /// <summary>The arguments or settings are invalid.</summary>
    internal const int BadArguments = 2;

    /// <summary>The key has no value, or there is no such node or workflow.</summary>
    internal const int NotFound = 3;

    /// <summary>A precondition failed or a write conflicted, and nothing was written.</summary>
    internal const int ConditionNotMet = 4;

    /// <summary>The cluster could not be reached or is too busy, and nothing was changed.</summary>
    internal const int Unavailable = 5;

    /// <summary>The response was lost, or too few replicas responded. The change may have taken effect.</summary>
    internal const int OutcomeUnknown = 6;

    /// <summary>The token is missing or wrong.</summary>
    internal const int Unauthorized = 7;

    /// <summary>It is not safe to stop the node, or to erase its disk.</summary>
    internal const int Unsafe = 8;

    /// <summary>The node cannot determine whether it is safe to stop.</summary>
    internal const int SafetyUnknown = 9;

    /// <summary>The cluster responds, but is not known to be healthy.</summary>
    internal const int Unhealthy = 10;

    /// <summary>The user pressed Ctrl-C. By shell convention, the code is 128 plus the number of SIGINT.</summary>
    internal const int Interrupted = 130;

    /// <summary>The codes and their descriptions, for <c>--help</c>.</summary>
    internal static IReadOnlyList<(int Code, string Meaning)> All { get; } =
    [
        (Success, "Success"),
        (Failed, "Failed for another reason"),
        (BadArguments, "Invalid arguments or settings"),
        (NotFound, "The key has no value, or there is no such node or workflow"),
        (ConditionNotMet, "A precondition failed or a write conflicted; nothing was written"),
        (Unavailable, "The cluster is unavailable or overloaded; nothing was changed"),
        (OutcomeUnknown, "The outcome is unknown: a write may have taken effect"),
        (Unauthorized, "The token is missing or wrong, or lacks the right to the key"),
        (Unsafe, "ok-to-stop: the action is not safe"),
        (SafetyUnknown, "ok-to-stop: the node cannot determine whether the action is safe"),
        (Unhealthy, "status: the cluster is not healthy"),
        (Interrupted, "Interrupted with Ctrl-C"),
    ];
}
