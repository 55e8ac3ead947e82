using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Filtering;

namespace DaprDynamo.Cluster.Messages;

/// <summary>Sends this node's <see cref="IndexCatalog"/>, which the receiver merges into its own.</summary>
internal sealed record SyncIndexes(ImmutableArray<IndexChange> Changes) : PeerRequest()
{
    /// <summary>The wire format, which is also the format in which a node stores its catalog.</summary>
    internal static SyncIndexes IndexFields(ref FieldCodec f, SyncIndexes? m) => new(f.List(1, m?.Changes, CoreTypeCodecs.IndexChange));
}

/// <summary>The response to <see cref="SyncIndexes"/>.</summary>
/// <param name="Changes">The merged catalog.</param>
/// <param name="Complete">The indexes that the responder has built.</param>
internal sealed record IndexesSynced(ImmutableArray<IndexChange> Changes, ImmutableArray<IndexDefinition> Complete) : PeerResponse;
