using DaprDynamo.StateStore.Configuration;
using DaprDynamo.StateStore.Sockets;

namespace DaprDynamo.StateStore.Components;

/// <summary>What the state store persists about a component. The property names are those of the saved file.</summary>
/// <param name="Name">The name in the component file, which the sidecar sends with every request.</param>
/// <param name="Settings">The cluster that the component uses.</param>
/// <param name="Sidecars">
/// The visible processes that initialized the component. A sidecar closes its connection after 30 idle minutes, and does not reconnect to
/// a restarted state store until its next request. Open connections alone therefore do not show whether a component is in use.
/// </param>
/// <param name="Members">The nodes to fail over to after a restart; null if they are unknown, as in a file of release 0.3.0.</param>
/// <param name="IsActorStore">Whether any sidecar has initialized the component for actors and workflows.</param>
/// <param name="PacksWorkflows">Whether new workflows are packed. Both layouts serve all sidecars, so the latest Init decides.</param>
/// <param name="IsEncrypted">Whether a sidecar that may still run encrypts the values of the state API.</param>
internal sealed record SavedComponent(
    string Name,
    ClusterSettings Settings,
    IReadOnlyList<SidecarProcess> Sidecars,
    ClusterMembers? Members = null,
    bool IsActorStore = false,
    bool PacksWorkflows = false,
    bool IsEncrypted = false);
