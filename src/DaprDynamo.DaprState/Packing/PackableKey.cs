using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.DaprState.Packing;

/// <summary>A key of Dapr's whose value is in a head or a segment if its instance is packed.</summary>
public sealed record PackableKey(WorkflowId Instance, Slot Slot)
{
    /// <returns>Null for a key that is always stored as it is.</returns>
    public static PackableKey? Parse(string key)
    {
        // Every key that the state store receives passes here, and the first test allocates nothing.
        return key.Contains(WorkflowApp.ActorTypeStart, StringComparison.Ordinal)
            && DaprKey.Parse(key) is WorkflowKey parsed
            && Slot.Parse(parsed.Name) is { } slot
                ? new(parsed.Instance, slot)
                : null;
    }

    /// <summary>Parses many keys. Consecutive keys of one instance share the work, and their <see cref="Instance"/>.</summary>
    public static IEnumerable<PackableKey?> ParseAll(IEnumerable<string> keys)
    {
        WorkflowId? instance = null;
        var prefix = "";
        foreach (var key in keys)
        {
            var next = key.StartsWith(prefix, StringComparison.Ordinal) ? Slot.Parse(key.AsSpan(prefix.Length)) : null;
            if (instance is not null && next is { } slot)
            {
                yield return new(instance, slot);
                continue;
            }

            var parsed = Parse(key);
            instance = parsed?.Instance;
            prefix = instance?.KeyPrefix ?? "";
            yield return parsed;
        }
    }
}
