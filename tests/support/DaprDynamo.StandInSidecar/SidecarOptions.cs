using System.Globalization;
using System.Net;

namespace DaprDynamo.StandInSidecar;

/// <summary>The command-line flags and environment variables of daprd that the fake sidecar supports.</summary>
internal sealed record SidecarOptions
{
    private const int DefaultMaxBodySizeBytes = 4 * 1024 * 1024;
    private const int DefaultReadBufferSizeBytes = 4 * 1024;

    /// <summary>The flags that take no value.</summary>
    private static readonly HashSet<string> FlagsWithoutValue =
        new(StringComparer.Ordinal) { "--enable-app-health-check", "--enable-mtls" };

    internal required string AppId { get; init; }

    internal required Uri App { get; init; }

    /// <summary>The HTTP version for invocations of the application. gRPC calls always use HTTP/2.</summary>
    internal required Version AppHttpVersion { get; init; }

    internal required int HttpPort { get; init; }

    /// <summary>The port of the gRPC API that the application calls.</summary>
    internal required int GrpcPort { get; init; }

    /// <summary>
    /// The port that other sidecars call. HTTP invocations arrive here as plain HTTP/2, whereas daprd wraps them in gRPC.
    /// </summary>
    internal required int InternalPort { get; init; }

    internal required string Host { get; init; }

    /// <summary>The address of the HTTP and gRPC APIs; null for <see cref="Host"/>.</summary>
    internal string? ApiListenAddress { get; init; }

    /// <summary>The IP address on which the sidecar listens at <see cref="InternalPort"/>; null to use <see cref="Host"/>.</summary>
    internal string? InternalListenAddress { get; init; }

    internal required int MaxBodySizeBytes { get; init; }

    internal required int ReadBufferSizeBytes { get; init; }

    internal required string? ApiToken { get; init; }

    internal required string? AppApiToken { get; init; }

    internal required string? AppHealthPath { get; init; }

    internal required TimeSpan AppHealthInterval { get; init; }

    internal required int AppHealthThreshold { get; init; }

    internal required SidecarConfiguration Configuration { get; init; }

    internal required ResiliencyPolicies Resiliency { get; init; }

    internal required SecretStores Secrets { get; init; }

    /// <summary>The clock for the resiliency timeouts of gRPC calls.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Parses daprd's command line and environment variables.</summary>
    /// <exception cref="ArgumentException">A required flag is missing, or a value is not supported.</exception>
    internal static SidecarOptions Read(string[] args, Func<string, string?> variable)
    {
        var flags = ReadFlags(args);
        return new SidecarOptions
        {
            AppId = Required("--app-id"),
            App = new Uri($"http://{flags.GetValueOrDefault("--app-channel-address", "127.0.0.1")}:{Required("--app-port")}"),
            AppHttpVersion = flags.GetValueOrDefault("--app-protocol", "http") switch
            {
                "http" => HttpVersion.Version11,
                "h2c" => HttpVersion.Version20,
                var other => throw new ArgumentException($"The fake sidecar does not support the app protocol {other}.", nameof(args)),
            },
            HttpPort = Number(Required("--dapr-http-port")),
            GrpcPort = Number(Required("--dapr-grpc-port")),
            InternalPort = Number(Required("--dapr-internal-grpc-port")),
            Host = variable("DAPR_HOST_IP") is { Length: > 0 } host ? host : "127.0.0.1",
            ApiListenAddress = flags.GetValueOrDefault("--dapr-listen-addresses"),
            InternalListenAddress = flags.GetValueOrDefault("--dapr-internal-grpc-listen-address"),
            MaxBodySizeBytes = flags.TryGetValue("--max-body-size", out var body) ? Size(body) : DefaultMaxBodySizeBytes,
            ReadBufferSizeBytes = flags.TryGetValue("--read-buffer-size", out var buffer) ? Size(buffer) : DefaultReadBufferSizeBytes,
            ApiToken = variable("DAPR_API_TOKEN") is { Length: > 0 } api ? api : null,
            AppApiToken = variable("APP_API_TOKEN") is { Length: > 0 } app ? app : null,
            AppHealthPath = flags.ContainsKey("--enable-app-health-check")
                ? flags.GetValueOrDefault("--app-health-check-path", "/healthz")
                : null,
            AppHealthInterval = TimeSpan.FromSeconds(Number(flags.GetValueOrDefault("--app-health-probe-interval", "5"))),
            AppHealthThreshold = Number(flags.GetValueOrDefault("--app-health-threshold", "3")),
            Configuration = SidecarConfiguration.Read(Required("--config")),
            Resiliency = flags.TryGetValue("--resources-path", out var resources)
                ? ResiliencyPolicies.Read(resources)
                : ResiliencyPolicies.None,
            Secrets = resources is not null ? SecretStores.Read(resources) : SecretStores.None,
        };

        string Required(string flag) =>
            flags.TryGetValue(flag, out var value) ? value : throw new ArgumentException($"{flag} is missing.", nameof(args));
    }

    /// <summary>
    /// Parses the command line into flags and their values. If a flag is repeated, the last value wins, as for <c>--config</c> in daprd.
    /// </summary>
    private static Dictionary<string, string> ReadFlags(string[] args)
    {
        var flags = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var index = 0; index < args.Length; index++)
        {
            var parts = args[index].Split('=', 2);
            if (parts.Length == 2)
            {
                flags[parts[0]] = parts[1];
            }
            else if (FlagsWithoutValue.Contains(parts[0]))
            {
                flags[parts[0]] = "true";
            }
            else
            {
                index++;
                flags[parts[0]] = args[index];
            }
        }

        return flags;
    }

    private static int Number(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);

    private static int Size(string text)
    {
        (string Suffix, int Factor)[] units =
        [
            ("Mi", 1024 * 1024),
            ("Ki", 1024),
            ("MB", 1_000_000),
            ("KB", 1000),
            ("M", 1_000_000),
            ("k", 1000),
            ("", 1),
        ];
        var unit = units.First(unit => text.EndsWith(unit.Suffix, StringComparison.Ordinal));
        return Number(text[..^unit.Suffix.Length]) * unit.Factor;
    }
}
