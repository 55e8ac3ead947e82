using DaprDynamo.Client;
using DaprDynamo.StateStore.State;

namespace DaprDynamo.StateStore.Components;

/// <summary>The client and the settings of a component, for one call.</summary>
/// <param name="PacksWorkflows">Whether new workflow instances are packed.</param>
internal readonly record struct ComponentUse(DaprDynamoClient Client, OutboxMarkers Outbox, bool PacksWorkflows)
{
    /// <inheritdoc cref="SavedComponent.IsEncrypted"/>
    internal bool IsEncrypted { get; init; }
}
