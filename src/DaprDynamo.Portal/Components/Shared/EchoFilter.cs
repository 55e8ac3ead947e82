namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// Distinguishes an external change of a value from an echo, which is the component's own change coming back. A value that a component
/// writes to the URL returns as a parameter one round trip later. The user may have typed more by then, so applying the echo would undo the
/// newer input.
/// </summary>
/// <typeparam name="T">The value, compared by its default equality.</typeparam>
/// <param name="initial">The value before any change.</param>
internal sealed class EchoFilter<T>(T initial)
{
    /// <summary>
    /// The maximum number of sent values that are remembered until they come back. A limit is needed, because a value that the receiver
    /// rejects never comes back.
    /// </summary>
    internal const int MaxValuesAwaitingEcho = 256;

    private readonly List<T> _valuesAwaitingEcho = [];
    private T _lastReceivedValue = initial;

    /// <summary>
    /// Records a value that the component is about to send, so that <see cref="RecordAndCheckIfExternalChange"/> recognizes it when it
    /// comes back.
    /// </summary>
    internal void RecordSentValue(T value)
    {
        // Do not wait for the echo of a value that equals the previous one. Sending that value changes no component parameter, so it never
        // comes back.
        if (AreEqual(value, _valuesAwaitingEcho.Count > 0 ? _valuesAwaitingEcho[^1] : _lastReceivedValue))
        {
            return;
        }

        if (_valuesAwaitingEcho.Count == MaxValuesAwaitingEcho)
        {
            _valuesAwaitingEcho.RemoveAt(0);
        }

        _valuesAwaitingEcho.Add(value);
    }

    /// <summary>Records the value that the component has received as a parameter.</summary>
    /// <returns>True if the value was changed externally; false if it is unchanged, or is one that the component sent itself.</returns>
    internal bool RecordAndCheckIfExternalChange(T value)
    {
        if (AreEqual(value, _lastReceivedValue))
        {
            return false;
        }

        _lastReceivedValue = value;
        var index = _valuesAwaitingEcho.IndexOf(value);
        _valuesAwaitingEcho.RemoveRange(0, index < 0 ? _valuesAwaitingEcho.Count : index + 1);
        return index < 0;
    }

    private static bool AreEqual(T left, T right) => EqualityComparer<T>.Default.Equals(left, right);
}
