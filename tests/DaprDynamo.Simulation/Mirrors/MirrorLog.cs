using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Mirrors;

/// <summary>A key in a mirror.</summary>
/// <param name="Tag">Its ETag; null if it has no value.</param>
/// <param name="Since">When the event arrived, or the list began, that reported it.</param>
internal readonly record struct MirroredKey(RecordTag? Tag, TimeSpan Since);

/// <summary>An event that a mirror has received.</summary>
/// <param name="Stream">The mirror and its node, for messages.</param>
/// <param name="At">When it arrived.</param>
/// <param name="Change">The event.</param>
/// <param name="Before">What the mirror held for the key.</param>
/// <param name="SteadyFor">For how long the stream had been open; zero if it is read slowly.</param>
internal sealed record MirrorEvent(string Stream, TimeSpan At, KeyChange Change, MirroredKey Before, TimeSpan SteadyFor)
{
    /// <inheritdoc/>
    public override string ToString() =>
        FormattableString.Invariant($"key '{Change.Key}': {Stream} received {Change.Kind} {Change.Tag} at {At.TotalSeconds:F3} s");
}

/// <summary>A gap that a mirror has received.</summary>
/// <param name="Stream">The mirror and its node, for messages.</param>
/// <param name="At">When it arrived.</param>
/// <param name="PositionAge">The time since the mirror's last position.</param>
internal sealed record MirrorGap(string Stream, TimeSpan At, TimeSpan PositionAge);

/// <summary>What all mirrors of a run have received, in order.</summary>
internal sealed class MirrorLog
{
    internal List<MirrorEvent> Events { get; } = [];

    internal List<MirrorGap> Gaps { get; } = [];
}
