using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.Portal.Workflows;

/// <summary>Links to workflows. An ID travels in the query, because a proxy would normalize its slashes and dots in a path.</summary>
internal static class WorkflowUrls
{
    internal const string DefaultNamespace = "default";

    internal static string Of(WorkflowId id) => $"workflows/instance?app={Uri.EscapeDataString(id.App.AppId)}"
        + (id.App.Namespace == DefaultNamespace ? "" : $"&namespace={Uri.EscapeDataString(id.App.Namespace)}")
        + $"&id={Uri.EscapeDataString(id.InstanceId)}";

    internal static string OfList(string appId) => $"workflows?app={Uri.EscapeDataString(appId)}";

    internal static string OfKeys(WorkflowId id) => $"keys?prefix={Uri.EscapeDataString(id.KeyPrefix)}";
}
