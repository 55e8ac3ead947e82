namespace DaprDynamo.Core.Patching;

/// <summary>
/// Limits the bytes that the patches of one key in one request may parse and copy. They run in the proposer's loop, which other keys share,
/// so their work must stay in proportion to the data that the request brings or loads.
/// </summary>
/// <param name="inputSizeBytes">The size of the key's value and of the request's operations on it.</param>
public sealed class PatchBudget(long inputSizeBytes)
{
    private const long BaseSizeBytes = 4 * 1024 * 1024;
    private const long MaxSizeBytes = 48 * 1024 * 1024;
    private const int PassesOverInput = 32;

    private readonly long _limitBytes = Math.Min(BaseSizeBytes + (PassesOverInput * inputSizeBytes), MaxSizeBytes);
    private (ReadOnlyMemory<byte> Json, JsonTree? Tree) _lastResult;

    internal long SpentBytes { get; set; }

    /// <summary>Keeps a patch's result parsed, so that the key's next patch does not pay for parsing it again.</summary>
    internal void KeepTree(ReadOnlyMemory<byte> json, JsonTree tree) => _lastResult = (json, tree);

    /// <summary>Returns a tree of a value, which the caller may change.</summary>
    internal JsonTree TakeTree(ReadOnlyMemory<byte> json)
    {
        var kept = _lastResult.Json.Equals(json) ? _lastResult.Tree : null;
        _lastResult = default;
        return kept ?? new(json, this);
    }

    /// <summary>Call it before doing the work.</summary>
    /// <exception cref="PatchAbortedException">The budget is used up.</exception>
    internal void Spend(long sizeBytes)
    {
        SpentBytes += sizeBytes;
        if (SpentBytes > _limitBytes)
        {
            throw new PatchAbortedException(PatchFailure.TooMuchWork);
        }
    }
}

/// <summary>Ends a patch from deep inside a value. Everyday failures, such as a bound, are returned instead.</summary>
internal sealed class PatchAbortedException(PatchFailure failure) : InvalidOperationException
{
    internal PatchFailure Failure => failure;
}
