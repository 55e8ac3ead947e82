using System.Buffers;
using System.Globalization;
using System.Net.NetworkInformation;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>Generates the shell command that starts a new node for this cluster.</summary>
internal static class StartCommand
{
    private const int MaxSeeds = 2;
    private const int FirstPort = 5081;

    private static readonly SearchValues<char> ShellSafeCharacters = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@%+=:,./_-");

    /// <summary>Builds the command line.</summary>
    /// <param name="change">The join or replacement.</param>
    /// <param name="cluster">The current snapshot, which supplies the seeds and the cluster-wide settings.</param>
    /// <param name="options">The portal's settings, which supply the transport and indicate whether the nodes use tokens.</param>
    /// <param name="port">The new node's HTTP port.</param>
    internal static string Build(RingChange change, ClusterSnapshot cluster, PortalOptions options, int port)
    {
        var isDapr = options.Transport == TransportKind.Dapr;
        var seeds = cluster.ReachableNodes.Where(node => node.Name != change.ChangingNodeId).Take(MaxSeeds).ToList();
        // Determine whether the new node must run on this machine, which is the case if all seed nodes listen on loopback addresses.
        var isLocal = seeds.Count > 0 && seeds.TrueForAll(seed => seed.Uri.IsLoopback);
        var portText = port.ToString(CultureInfo.InvariantCulture);
        List<string> arguments = isDapr
            ?
            [
                "dapr", "run", "--app-id", change.ChangingNodeId,
                "--app-port", (port + NodeDefaults.PeerPortDistance).ToString(CultureInfo.InvariantCulture), "--app-protocol", "h2c",
                "--config", "dapr/config.yaml", "--dapr-listen-addresses", "127.0.0.1", "--resources-path", "components",
                "--max-body-size", "64Mi", "--read-buffer-size", "64Ki", "--enable-app-health-check", "--app-health-check-path",
                "/healthz/live",

                // Disable Dapr's placement and scheduler services by passing a single space. Dapr's CLI would replace an empty address with
                // its default.
                "--placement-host-address", " ", "--scheduler-host-address", " ", "--",
            ]
            : [];
        arguments.AddRange(["daprdynamo", "node"]);
        // Add the listen address, and the node ID unless Dapr is used. With Dapr, the node takes its ID from the sidecar's app ID.
        arguments.AddRange(["--urls", isDapr || isLocal ? $"http://127.0.0.1:{portText}" : $"http://*:{portText}"]);
        arguments.Add(isDapr ? "--Dynamo:Transport=Dapr" : $"--Dynamo:NodeId={change.ChangingNodeId}");
        if (!isDapr && !isLocal && (options.ClusterToken.Length == 0 || options.ApiToken.Length == 0))
        {
            arguments.Add("--Dynamo:AllowAnonymous=true");
        }

        arguments.AddRange(cluster.Ring is { } ring ? SettingsOf(ring) : []);
        arguments.AddRange(ZoneOf(change, cluster) is { } zone ? [$"--Dynamo:Zone={zone}"] : []);
        arguments.AddRange(change.Kind == RingChangeKind.Replace ? [$"--Dynamo:Replaces={change.NodeId}"] : []);
        foreach (var (index, seed) in seeds.Index())
        {
            var address = isDapr ? seed.Name : $"{seed.Name}={seed.Uri.GetLeftPart(UriPartial.Authority)}";
            arguments.Add(string.Create(CultureInfo.InvariantCulture, $"--Dynamo:Seeds:{index}={address}"));
        }

        return string.Join(' ', arguments.Select(Quote));
    }

    /// <summary>Finds a free port above those of the local members, in case the new node will run on this machine.</summary>
    internal static int FindPort(ClusterSnapshot cluster) =>
        FindPort(cluster, [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port)]);

    internal static int FindPort(ClusterSnapshot cluster, HashSet<int> takenPorts)
    {
        var last = cluster.Nodes.Values.Where(node => node.Address.Uri.IsLoopback).Select(node => node.Address.Uri.Port)
            .DefaultIfEmpty(FirstPort - 1).Max();
        return Enumerable.Range(last + 1, ushort.MaxValue - last)
            .FirstOrDefault(port => !takenPorts.Overlaps([port, port + NodeDefaults.PeerPortDistance]), FirstPort);
    }

    /// <summary>Returns the new node's zone; null for the default zone. A replacement inherits the dead member's zone.</summary>
    private static string? ZoneOf(RingChange change, ClusterSnapshot cluster)
    {
        var zone = change.Zone;
        if (zone is null && change.Kind == RingChangeKind.Replace)
        {
            var dead = cluster.Members?.Members.FirstOrDefault(member => member.NodeId == change.NodeId);
            zone = dead?.ConfiguredZone ?? dead?.Zone;
        }

        return zone == NodeDefaults.Zone ? null : zone;
    }

    /// <summary>Returns arguments for the cluster-wide settings that differ from their defaults.</summary>
    private static IEnumerable<string> SettingsOf(RingResponse ring)
    {
        (string Name, object Value, object Default)[] settings =
        [
            ("ClusterName", ring.ClusterName, NodeDefaults.ClusterName),
            ("Partitions", ring.Partitions, NodeDefaults.Partitions),
            ("Replicas", ring.Replicas, NodeDefaults.Replicas),
            ("ReadQuorum", ring.ReadQuorum, NodeDefaults.ReadQuorum),
            ("WriteQuorum", ring.WriteQuorum, NodeDefaults.WriteQuorum),
        ];
        return settings.Where(setting => !setting.Value.Equals(setting.Default))
            .Select(setting => string.Create(CultureInfo.InvariantCulture, $"--Dynamo:{setting.Name}={setting.Value}"));
    }

    private static string Quote(string argument) =>
        argument.Length > 0 && !argument.AsSpan().ContainsAnyExcept(ShellSafeCharacters)
            ? argument
            : $"'{argument.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
