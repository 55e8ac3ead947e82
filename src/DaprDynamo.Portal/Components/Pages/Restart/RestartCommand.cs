using DaprDynamo.Client;
using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Components.Pages.Restart;

/// <summary>The shell command that restarts a node on one platform, for the deployments that the manual describes.</summary>
/// <param name="Platform">The platform's name in the page's URL.</param>
/// <param name="Title">The platform's display name.</param>
/// <param name="Text">The command.</param>
/// <param name="Note">Where to run the command, and what to adapt.</param>
internal sealed record RestartCommand(string Platform, string Title, string Text, string Note)
{
    /// <summary>Returns the commands for all platforms. A node ID needs no quoting: it has only letters, digits and hyphens.</summary>
    internal static IReadOnlyList<RestartCommand> ListFor(NodeAddress node, TransportKind transport)
    {
        var isDapr = transport == TransportKind.Dapr;
        var where = $"Run this on the host of {node.Name}{(isDapr ? "" : $" ({node.Uri.Host})")}";
        List<RestartCommand> commands =
        [
            new("systemd", "systemd", "sudo systemctl restart daprdynamo", $"{where}. To upgrade, install the new release first."),
            new("docker", "Docker", $"docker restart {node.Name}",
                $"{where}, with the name of its container. To apply a new image or new settings, recreate the container instead."),
            new("kubernetes", "Kubernetes", $"kubectl delete pod {node.Name}{(isDapr ? "-0" : "")}",
                "Run this in the namespace of the cluster. Kubernetes recreates the pod with the same volume."),
        ];
        if (isDapr)
        {
            commands.Add(new("dapr", "dapr run", $"dapr stop --app-id {node.Name}",
                $"{where}. Then repeat the 'dapr run' command that started the node."));
            commands.Add(new("compose", "Compose", "docker compose -f further-host.yaml up -d --force-recreate node sidecar",
                $"{where}, in the folder with the Compose files. On the first host, use first-host.yaml."));
        }

        return commands;
    }
}
