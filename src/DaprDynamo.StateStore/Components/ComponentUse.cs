using DaprDynamo.Client;
using DaprDynamo.StateStore.State;

namespace DaprDynamo.StateStore.Components;

/// <summary>What one call needs of its component's settings.</summary>
/// <param name="PacksWorkflows">Whether new workflow instances are packed.</param>
internal readonly record struct ComponentUse(DaprDynamoClient Client, OutboxMarkers Outbox, bool PacksWorkflows);
