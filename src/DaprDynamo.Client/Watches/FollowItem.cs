namespace DaprDynamo.Client;

/// <summary>The kind of a <see cref="FollowItem{T}"/>.</summary>
public enum FollowItemKind
{
    /// <summary>The key has a value that the caller has not received yet.</summary>
    Value,

    /// <summary>The key was deleted, or has expired.</summary>
    Removed,

    /// <summary>The key's value cannot be read as the requested type, so any earlier value is outdated.</summary>
    Unreadable,

    /// <summary>All keys that existed at the start have been reported. This item occurs once, and has no key.</summary>
    CaughtUp,
}

/// <summary>An item of <see cref="DaprDynamoClient.FollowAsync"/>.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="Kind">The kind of the item.</param>
/// <param name="Key">The key; empty for <see cref="FollowItemKind.CaughtUp"/>.</param>
/// <param name="Current">
/// The key's values; none unless the kind is <see cref="FollowItemKind.Value"/>. They come without their expiry, which a renewal would
/// outdate. An expiry arrives as <see cref="FollowItemKind.Removed"/>.
/// </param>
public sealed record FollowItem<T>(FollowItemKind Kind, string Key, Versioned<T> Current)
{
    /// <summary>Why the value is <see cref="FollowItemKind.Unreadable"/>; null for the other kinds.</summary>
    public Exception? Error { get; init; }
}
