using System.Collections.Frozen;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.IntegrationTests.Compose;

/// <summary>What a container image contributes to a process, reproduced with the programs on this machine.</summary>
/// <param name="User">The ID of the image's user.</param>
/// <param name="Files">Paths in the container, each with the path on this machine that provides it.</param>
/// <param name="CommandLine">Turns a service's <c>command</c> into the command line, as the image's entry point does.</param>
internal sealed record ContainerImage(int User, (string Target, string Source)[] Files, Func<string[], string[]> CommandLine)
{
    private const int DaprUser = 65532;

    private static readonly string? Sentry = PathIn("SENTRY_PATH");

    /// <summary>
    /// The Prometheus executable named by <c>PROMETHEUS_PATH</c>, or null. <c>PATH</c> is not searched, because Debian builds Prometheus
    /// without Consul discovery.
    /// </summary>
    internal static string? Prometheus { get; } = PathIn("PROMETHEUS_PATH");

    /// <summary>
    /// Whether the real daprd and Sentry (Dapr's certificate authority) are available. Otherwise, tests use the fake sidecar, which has no
    /// mTLS.
    /// </summary>
    internal static bool IsDaprReal => Programs.Daprd is not null && Sentry is not null;

    internal IReadOnlyDictionary<string, string> Environment { get; private init; } = FrozenDictionary<string, string>.Empty;

    internal string WorkingDirectory { get; private init; } = "/";

    /// <summary>Returns the local substitute for the container image with this name.</summary>
    /// <returns>Null for an image whose program is not available to tests.</returns>
    internal static ContainerImage? Of(string name) => name.Split(':')[0] switch
    {
        "daprdynamo-node" => Published("DaprDynamo.Node"),
        "daprdynamo-node-native" => Published("DaprDynamo.Node") with
        {
            Files = [("/app", NativePrograms.Folder!)],
            CommandLine = command => ["/app/DaprDynamo.Node", .. command],
        },
        "daprdynamo-portal" => WithWebAssets(Published("DaprDynamo.Portal")),

        // Run the service's command unchanged, because Dapr's images have no entry point.
        "daprio/daprd" when IsDaprReal => new(DaprUser, [("/daprd", Programs.Daprd!)], command => command),
        "daprio/sentry" when IsDaprReal => new(DaprUser, [("/sentry", Sentry!)], command => command),
        "daprio/daprd" => DotNet(DaprUser, command => ["DaprDynamo.StandInSidecar.dll", .. command[1..]]),
        "hashicorp/consul" => new(
            100,
            [("/program", Needs.Program("consul"))],
            command => ["/program", command[0], "-data-dir=/consul/data", "-config-dir=/consul/config", .. command[1..]]),
        "prom/prometheus" when Prometheus is not null => new(65534, [("/program", Prometheus)], command => ["/program", .. command]),
        "daprio/sentry" or "prom/prometheus" or "datalust/seq" or "grafana/grafana" => null,
        _ => throw new ArgumentException($"The test has no program for the image {name}.", nameof(name)),
    };

    private static string? PathIn(string variable) =>
        System.Environment.GetEnvironmentVariable(variable) is { Length: > 0 } path ? Path.GetFullPath(path) : null;

    private static ContainerImage Published(string project)
    {
        var variables = XDocument.Load(Path.Combine(Programs.RepositoryRoot, "src", project, $"{project}.csproj"))
            .Descendants("ContainerEnvironmentVariable")
            .ToDictionary(item => (string)item.Attribute("Include")!, item => (string)item.Attribute("Value")!, StringComparer.Ordinal);
        variables["HOME"] = "/home/app";
        return DotNet(1654, command => [$"{project}.dll", .. command]) with { Environment = variables };
    }

    /// <summary>
    /// Adds the source folders of the portal's scripts and style sheets to the image. Unlike a published portal, the build output reads
    /// them from those folders.
    /// </summary>
    private static ContainerImage WithWebAssets(ContainerImage portal)
    {
        var manifest = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "DaprDynamo.Portal.staticwebassets.runtime.json"));
        var folders = JsonNode.Parse(manifest)!["ContentRoots"]!.AsArray().Select(folder => ((string)folder!).TrimEnd('/'));
        return portal with { Files = [.. portal.Files, .. folders.Select(folder => (folder, folder))] };
    }

    private static ContainerImage DotNet(int user, Func<string[], string[]> arguments)
    {
        // Find the .NET installation folder, three levels above the runtime's folder shared/Microsoft.NETCore.App/VERSION.
        var dotnet = Path.GetFullPath("../../..", Path.GetDirectoryName(typeof(object).Assembly.Location)!);
        return new(user, [("/dotnet", dotnet), ("/app", AppContext.BaseDirectory)], command => ["/dotnet/dotnet", .. arguments(command)])
        {
            WorkingDirectory = "/app",
        };
    }
}
