using System.Diagnostics.CodeAnalysis;

namespace DaprDynamo.Core.Invariants;

/// <summary>
/// Assertions that stay on in production. A violation is a defect of this program, so the operation stops before it can store wrong state.
/// </summary>
public static class Invariant
{
    /// <summary>Checks an invariant.</summary>
    /// <param name="holds">Whether the invariant holds.</param>
    /// <param name="invariant">A sentence with "must" that states it, without any key or value.</param>
    /// <exception cref="InvariantViolationException">It does not hold.</exception>
    public static void Require([DoesNotReturnIf(false)] bool holds, string invariant)
    {
        if (!holds)
        {
            Throw(invariant);
        }
    }

    /// <summary>Keeps <see cref="Require"/> small enough to be inlined.</summary>
    [DoesNotReturn]
    private static void Throw(string invariant) => throw new InvariantViolationException(invariant);
}

/// <summary>The exception of <see cref="Invariant"/>.</summary>
/// <param name="invariant">The statement that does not hold.</param>
public sealed class InvariantViolationException(string invariant) : Exception(invariant);
