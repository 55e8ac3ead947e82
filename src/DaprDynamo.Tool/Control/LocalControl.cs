namespace DaprDynamo.Tool.Control;

/// <summary>What a local cluster and the commands that call it must agree on.</summary>
internal static class LocalControl
{
    internal const int MaxNodes = 32;

    /// <summary>The port of the portal, which also serves the control API.</summary>
    internal const int DefaultPort = 5080;

    /// <summary>The route of the nodes in the control API.</summary>
    internal const string Path = "/local/nodes";
}
