namespace DaprDynamo.Core.Patching;

/// <summary>
/// Remembers one patch's latest input and result. A proposer plans its batch again after every round, and usually finds the same value.
/// </summary>
public sealed class PatchCache
{
    private Evaluation? _last;

    /// <summary>Drops the input and the result, which may be large.</summary>
    public void Clear() => _last = null;

    /// <summary>Like <see cref="Patch.ApplyTo"/>. A cached result costs the same budget, so that every plan decides alike.</summary>
    /// <param name="patch">The same patch in every call.</param>
    /// <param name="budget">The unused budget of that patch alone.</param>
    internal (PatchOutcome Outcome, ReadOnlyMemory<byte> Value) Apply(Patch patch, ReadOnlyMemory<byte> value, PatchBudget budget)
    {
        if (_last is null || !_last.Input.Span.SequenceEqual(value.Span))
        {
            var (outcome, result) = patch.ApplyTo(value, budget);
            _last = new(value, outcome, result, budget.SpentBytes);
        }

        budget.SpentBytes = _last.WorkBytes;
        return (_last.Outcome, _last.Result);
    }

    private sealed record Evaluation(ReadOnlyMemory<byte> Input, PatchOutcome Outcome, ReadOnlyMemory<byte> Result, long WorkBytes);
}
