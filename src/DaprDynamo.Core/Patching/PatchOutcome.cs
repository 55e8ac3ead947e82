namespace DaprDynamo.Core.Patching;

/// <summary>The reason why a patch has changed nothing. The numbers are stored and sent between nodes, and must not change.</summary>
public enum PatchFailure
{
    /// <summary>The patch was applied.</summary>
    None = 0,

    /// <summary>The key has no value, and the patch may not create one.</summary>
    NoValue = 1,

    /// <summary>The key has several values.</summary>
    Siblings = 2,

    /// <summary>A test has found a different value.</summary>
    TestFailed = 3,

    /// <summary>An increment's result is below its lower bound.</summary>
    BelowMin = 4,

    /// <summary>An increment's result is above its upper bound.</summary>
    AboveMax = 5,

    /// <summary>A path leads to nothing.</summary>
    MissingPath = 6,

    /// <summary>An increment has found no number, or a path has found no object or array.</summary>
    WrongType = 7,

    /// <summary>
    /// The patch names a member that its object has twice, or an increment would create one that differs from another only in case. Parsers
    /// disagree about which one counts.
    /// </summary>
    DuplicateMember = 8,

    /// <summary>The result or the copies exceed <see cref="Patch.MaxResultSizeBytes"/>.</summary>
    TooLarge = 9,

    /// <summary>The result exceeds <see cref="Patch.MaxValueDepth"/>.</summary>
    TooDeep = 10,

    /// <summary>A stored number or a sum exceeds <see cref="Patch.MaxDigits"/>.</summary>
    TooManyDigits = 11,

    /// <summary>The <see cref="PatchBudget"/> is used up.</summary>
    TooMuchWork = 12,
}

/// <summary>
/// The part of a patch's result that its receipt stores, because a retry could not compute it again. In a transaction, it covers all
/// patches of one key.
/// </summary>
/// <param name="OperationNumber">The position, from 1, of the JSON Patch operation that has failed; 0 for none.</param>
/// <param name="Incremented">The results of the increments, as JSON numbers separated by commas.</param>
public sealed record PatchOutcome(PatchFailure Failure, int OperationNumber = 0, string Incremented = "")
{
    public bool IsFailure => Failure != PatchFailure.None;

    /// <summary>Creates the outcome of a patch that was applied.</summary>
    public static PatchOutcome Of(IEnumerable<string> incremented) => new(PatchFailure.None, Incremented: string.Join(',', incremented));

    public string[] ListIncremented() => Incremented.Split(',', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Combines this success with that of the key's next patch.</summary>
    internal PatchOutcome FollowedBy(PatchOutcome next) =>
        next.Incremented.Length == 0 ? this : Of([.. ListIncremented(), next.Incremented]);
}
