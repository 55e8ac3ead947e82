namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// A small cache of asynchronous computations, so that all open pages that need the same result start only one. Thread-safe.
/// </summary>
/// <typeparam name="TKey">Identifies what is computed.</typeparam>
/// <typeparam name="TResult">The result, which must be immutable.</typeparam>
/// <param name="capacity">The maximum number of keys. The key that was computed longest ago is evicted first.</param>
internal sealed class SharedResults<TKey, TResult>(int capacity)
    where TKey : notnull
{
    private readonly Lock _lock = new();
    private readonly OrderedDictionary<TKey, (object Inputs, Lazy<Task<TResult>> Result)> _entries = [];

    /// <summary>Returns a key's result. It is computed if it is missing, has failed, or was computed from other inputs.</summary>
    /// <param name="key">What to compute.</param>
    /// <param name="inputs">The state that the result depends on, as compared with <c>Equals</c>.</param>
    /// <param name="compute">Computes the result. Other callers wait for it too, so no caller may cancel it.</param>
    internal Task<TResult> GetAsync(TKey key, object inputs, Func<Task<TResult>> compute)
    {
        Lazy<Task<TResult>> result;
        lock (_lock)
        {
            var isCached = _entries.TryGetValue(key, out var entry);
            var isUsable = isCached && entry.Inputs.Equals(inputs) && entry.Result is not { IsValueCreated: true, Value.IsFaulted: true };
            result = isUsable ? entry.Result : Replace(key, inputs, compute);
        }

        return result.Value;
    }

    private Lazy<Task<TResult>> Replace(TKey key, object inputs, Func<Task<TResult>> compute)
    {
        _entries.Remove(key);
        if (_entries.Count >= capacity)
        {
            _entries.RemoveAt(0);
        }

        var result = new Lazy<Task<TResult>>(compute);
        _entries.Add(key, (inputs, result));
        return result;
    }
}
