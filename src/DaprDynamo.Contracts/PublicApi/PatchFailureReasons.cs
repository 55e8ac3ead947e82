namespace DaprDynamo.Contracts.PublicApi;

/// <summary>The values of <see cref="KeyOutcomeResponse.Reason"/>. Later releases may add more.</summary>
public static class PatchFailureReasons
{
    /// <summary>A <c>test</c> found a different value (409).</summary>
    public const string TestFailed = "test-failed";

    /// <summary>An increment's result would be less than its <c>min</c> (409).</summary>
    public const string BelowMin = "below-min";

    /// <summary>An increment's result would be greater than its <c>max</c> (409).</summary>
    public const string AboveMax = "above-max";

    /// <summary>The value has nothing at <c>path</c> or <c>from</c>, or lacks the parent of a new member (409).</summary>
    public const string MissingPath = "missing-path";

    /// <summary>An increment's target is not a number, or a path continues below something that is no object or array (409).</summary>
    public const string WrongType = "wrong-type";

    /// <summary>The patch names a member that its object has twice, or increments one that exists only in another case (409).</summary>
    public const string DuplicateMember = "duplicate-member";

    /// <summary>The key has several values (409).</summary>
    public const string Siblings = "siblings";

    /// <summary>The result, or all that the patch copies, would exceed a value's size limit (413).</summary>
    public const string TooLarge = "too-large";

    /// <summary>The result would exceed <see cref="KeyApi.MaxValueDepth"/> (413).</summary>
    public const string TooDeep = "too-deep";

    /// <summary>A stored number or a result has more than <see cref="PatchApi.MaxDigits"/> digits (413).</summary>
    public const string TooManyDigits = "too-many-digits";

    /// <summary>The patch moves, copies or tests large parts of the value too often (413).</summary>
    public const string TooMuchWork = "too-much-work";
}
