using System.Collections.Immutable;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Watches;

/// <summary>How a key has changed.</summary>
public enum ChangeKind
{
    /// <summary>The key had no value, and has one now.</summary>
    Created,

    /// <summary>The key already had a value, and its values have changed.</summary>
    Updated,

    /// <summary>The key was deleted.</summary>
    Deleted,

    /// <summary>The key's last value expired.</summary>
    Expired,
}

/// <summary>An event of a stream.</summary>
/// <param name="Kind">How the key has changed.</param>
/// <param name="Tag">The key's current ETag; null if it has no value.</param>
public sealed record KeyChange(Key Key, ChangeKind Kind, RecordTag? Tag);

/// <summary>The events that a watch stream emits together.</summary>
/// <param name="Changes">The events; none for a keep-alive.</param>
/// <param name="ResumePosition">The position from which a client can resume once it has processed this batch; null if changes may have been
/// missed.</param>
public sealed record ChangeBatch(ImmutableArray<KeyChange> Changes, ChangePosition? ResumePosition)
{
    /// <summary>
    /// Whether changes may have been missed, so that the client must list the keys again. Such a batch is the last one of its stream.
    /// </summary>
    public bool IsGap => ResumePosition is null;

    internal static ChangeBatch Gap { get; } = new([], null);
}
