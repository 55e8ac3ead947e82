using System.Buffers;
using System.Globalization;
using System.Net.NetworkInformation;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Provisioning;

/// <summary>The shell command that starts a new member, set up like the existing ones. The portal and the tool both print it.</summary>
/// <param name="NodeId">The new member's ID.</param>
/// <param name="Members">The members, which supply the seeds and the setup.</param>
/// <param name="Ring">The ring, which supplies the cluster-wide settings.</param>
public sealed record NodeStartCommand(string NodeId, MembersResponse Members, RingResponse Ring)
{
    private const int MaxSeeds = 2;

    // The ports of node-1's sidecar in the run files.
    private const int FirstSidecarHttpPort = 3501;
    private const int FirstSidecarInternalPort = 14101;

    private static readonly SearchValues<char> ShellSafeCharacters = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@%+=:,./_-");

    /// <summary>The new member's zone; null for the default zone, or for that of the member that it replaces.</summary>
    public string? Zone { get; init; }

    /// <summary>The ID of the dead member that the new one replaces; null for none.</summary>
    public string? Replaces { get; init; }

    /// <summary>Advice for running the command, apart from the tokens; null if there is none.</summary>
    public string? Advice => Setup.UsesDapr
        ? "The paths are relative to DaprDynamo's repository. If the other sidecars have their own configuration and components, use those."
            + (Setup.UsesDaprMtls ? " For mTLS, also set their DAPR_ variables and NAMESPACE." : "")
        : null;

    private NodeSetupResponse Setup => Members.Setup ?? new();

    private List<MemberResponse> Seeds =>
    [
        .. Members.Members
            .Where(member => member is { State: MemberState.Ready, Health: MemberHealth.Up })
            .Where(member => member.NodeId != NodeId && member.NodeId != Replaces)
            .Take(MaxSeeds),
    ];

    /// <summary>Returns whether a node can start with an ID.</summary>
    public static bool IsValidNodeId(string nodeId) => Core.Ring.NodeId.IsValid(nodeId);

    /// <summary>Builds the command with ports that are free on this machine, in case the new node will run here.</summary>
    public string Build() =>
        Build(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port).ToHashSet());

    /// <summary>Builds the command.</summary>
    /// <param name="takenPorts">The ports that the new node and its sidecar must not use.</param>
    public string Build(IReadOnlySet<int> takenPorts)
    {
        var (launcher, settings) = Setup.UsesDapr ? ListDaprArguments(takenPorts) : ([], ListDirectSettings(takenPorts));
        string[] arguments = [.. launcher, "daprdynamo", "node", .. settings, .. ListClusterSettings()];
        return string.Join(' ', arguments.Select(Quote));
    }

    /// <summary>Finds the first port that is free, together with the one at <paramref name="distance"/> above it.</summary>
    private static int FindPort(int first, IReadOnlySet<int> taken, int distance = 0) => Enumerable
        .Range(first, Math.Max(0, ushort.MaxValue - first))
        .FirstOrDefault(port => !taken.Overlaps([port, port + distance]), NodeDefaults.FirstPort);

    private static string Format(int port) => port.ToString(CultureInfo.InvariantCulture);

    private static string Setting(string name, object value) => string.Create(CultureInfo.InvariantCulture, $"--Dynamo:{name}={value}");

    private static IEnumerable<string> ListSeedSettings(IEnumerable<string> seeds) =>
        seeds.Select((seed, index) => Setting(string.Create(CultureInfo.InvariantCulture, $"Seeds:{index}"), seed));

    private static string Quote(string argument) =>
        argument.Length > 0 && !argument.AsSpan().ContainsAnyExcept(ShellSafeCharacters)
            ? argument
            : $"'{argument.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    private List<string> ListDirectSettings(IReadOnlySet<int> takenPorts)
    {
        // Start above the members on this machine, so that a stopped one finds its port free.
        var addresses = Members.Members.Select(member => new Uri(member.Address)).ToList();
        var nextPorts = addresses.Where(address => address.IsLoopback).Select(address => address.Port + 1);
        var port = FindPort(nextPorts.DefaultIfEmpty(NodeDefaults.FirstPort).Max(), takenPorts, NodeDefaults.PeerPortDistance);
        var host = addresses.TrueForAll(address => address.IsLoopback) ? "127.0.0.1" : "*";
        var seeds = Seeds.Select(seed => $"{seed.NodeId}={new Uri(seed.Address).GetLeftPart(UriPartial.Authority)}");
        return ["--urls", $"http://{host}:{Format(port)}", Setting("NodeId", NodeId), .. ListSeedSettings(seeds)];
    }

    private (List<string> Launcher, List<string> Settings) ListDaprArguments(IReadOnlySet<int> takenPorts)
    {
        // Members advertise no ports, so assume that they are numbered as in the run files.
        var offset = byte.TryParse(NodeId.Split('-')[^1], CultureInfo.InvariantCulture, out var number) && number > 0
            ? number - 1
            : Members.Members.Count;
        var port = FindPort(NodeDefaults.FirstPort + offset, takenPorts, NodeDefaults.PeerPortDistance);
        var httpPort = FindPort(FirstSidecarHttpPort + offset, takenPorts);
        var internalPort = FindPort(FirstSidecarInternalPort + offset, takenPorts);
        var configuration = Setup switch
        {
            { UsesDaprMtls: true } => "dapr/config.yaml",
            { UsesConsul: true } => "dapr/config.consul.yaml",
            _ => "dapr/config.mdns.yaml",
        };
        List<string> launcher =
        [
            "dapr", "run", "--app-id", NodeId, "--app-port", Format(port + NodeDefaults.PeerPortDistance), "--app-protocol", "h2c",

            // Name resolution remembers these ports, so they must stay the same after a restart.
            "--dapr-http-port", Format(httpPort), "--dapr-internal-grpc-port", Format(internalPort),
            "--dapr-listen-addresses", "127.0.0.1", "--config", configuration, "--resources-path", "components",
            "--max-body-size", "64Mi", "--read-buffer-size", "64Ki",
            "--enable-app-health-check", "--app-health-check-path", "/healthz/live",

            // A single space disables these services. Dapr's CLI would replace an empty address with its default.
            "--placement-host-address", " ", "--scheduler-host-address", " ", "--",
        ];
        var discovery = Setup.UsesConsul
            ? [Setting("Discovery", "Consul"), Setting("SidecarInternalPort", internalPort)]
            : ListSeedSettings(Seeds.Select(seed => seed.NodeId));

        // The node takes its ID from the sidecar's app ID.
        return (launcher, ["--urls", $"http://127.0.0.1:{Format(port)}", Setting("Transport", "Dapr"), .. discovery]);
    }

    /// <summary>Lists those of the settings for any transport that differ from their defaults.</summary>
    private IEnumerable<string> ListClusterSettings()
    {
        var replaced = Members.Members.FirstOrDefault(member => member.NodeId == Replaces);
        (string Name, object Value, object Default)[] settings =
        [
            ("AllowAnonymous", Setup.AllowsAnonymous ? "true" : "false", "false"),
            ("ClusterName", Ring.ClusterName, NodeDefaults.ClusterName),
            ("Partitions", Ring.Partitions, NodeDefaults.Partitions),
            ("Replicas", Ring.Replicas, NodeDefaults.Replicas),
            ("ReadQuorum", Ring.ReadQuorum, NodeDefaults.ReadQuorum),
            ("WriteQuorum", Ring.WriteQuorum, NodeDefaults.WriteQuorum),
            ("Zone", Zone ?? replaced?.ConfiguredZone ?? replaced?.Zone ?? NodeDefaults.Zone, NodeDefaults.Zone),
            ("Replaces", Replaces ?? "", ""),
        ];
        return settings.Where(setting => !setting.Value.Equals(setting.Default)).Select(setting => Setting(setting.Name, setting.Value));
    }
}
