namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// Distinguishes the echo of a component's own change from a change by another party. A value that goes into the URL comes back as a
/// parameter one round trip later, when the user may have typed more: applying that echo would undo the newer input.
/// </summary>
/// <typeparam name="T">The value, compared by its default equality.</typeparam>
/// <param name="initial">The value before any change.</param>
internal sealed class EchoFilter<T>(T initial)
{
    /// <summary>Bounds the values whose echo never arrives because the receiver rejected them.</summary>
    internal const int MaxPending = 256;

    private readonly List<T> _pending = [];
    private T _received = initial;

    /// <summary>Records a value that the component is about to send.</summary>
    internal void Expect(T value)
    {
        // A repeated value changes no parameter, so it has no echo.
        if (AreEqual(value, _pending.Count > 0 ? _pending[^1] : _received))
        {
            return;
        }

        if (_pending.Count == MaxPending)
        {
            _pending.RemoveAt(0);
        }

        _pending.Add(value);
    }

    /// <summary>Records the value that the component has received.</summary>
    /// <returns>True if another party changed it; false if it is unchanged or an echo.</returns>
    internal bool Receive(T value)
    {
        if (AreEqual(value, _received))
        {
            return false;
        }

        _received = value;
        var index = _pending.IndexOf(value);
        _pending.RemoveRange(0, index < 0 ? _pending.Count : index + 1);
        return index < 0;
    }

    private static bool AreEqual(T left, T right) => EqualityComparer<T>.Default.Equals(left, right);
}
