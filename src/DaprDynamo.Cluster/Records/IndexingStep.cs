using System.Collections.Immutable;
using DaprDynamo.Core.Filtering;

namespace DaprDynamo.Cluster.Records;

/// <summary>The result of <see cref="IRecordStore.RunIndexingStepAsync"/>.</summary>
/// <param name="Complete">The indexes that scans can use.</param>
/// <param name="HasChanged">
/// Whether the step has changed anything, so that the next should follow soon. If not, the store has the wanted indexes, or cannot build
/// them at present.
/// </param>
public sealed record IndexingStep(ImmutableArray<IndexDefinition> Complete, bool HasChanged);
