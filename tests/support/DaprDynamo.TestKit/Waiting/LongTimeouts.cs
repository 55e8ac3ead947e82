using DaprDynamo.Client;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.TestKit.Waiting;

/// <summary>
/// The timeouts and hedge delays that every test host has by default. With the product's, a busy machine makes requests fail, nodes
/// suspect each other, and a hedged write go to a fallback, where the next read misses it. A killed node is still detected immediately,
/// because it refuses connections. Only a test of a timeout, a hedge or a frozen node needs shorter ones.
/// </summary>
public static class LongTimeouts
{
    /// <summary>The timeout of a client. It exceeds that of the portal, which exceeds that of the nodes.</summary>
    public const int ClientTimeoutMs = 180_000;

    /// <summary>The environment variable that makes <see cref="StartupHook"/> call <see cref="StopPortalHedges"/>.</summary>
    internal const string NoPortalHedgesVariable = "DYNAMO_TEST_NO_PORTAL_HEDGES";

    /// <summary>The service key of the clock by which the portal hedges. This project does not reference the portal.</summary>
    internal const string PortalHedgeClockKey = "FailoverHandler";

    // The benchmarks' project sets this switch, so that none of them measures other settings than the product's by mistake.
    private static readonly bool IsDisabled = AppContext.TryGetSwitch("DaprDynamo.TestKit.UsesProductTimeouts", out var isSet) && isSet;

    /// <summary>The settings of a node.</summary>
    public static IReadOnlyDictionary<string, string> NodeSettings { get; } = UnlessDisabled(new()
    {
        ["Dynamo:RequestTimeoutMs"] = "120000",
        ["Dynamo:HeartbeatTimeoutMs"] = "60000",
        ["Dynamo:MinHedgeDelayMs"] = "60000",
        ["Dynamo:MaxHedgeDelayMs"] = "60000",
    });

    /// <summary>The settings of a portal. Its hedge delay is not a setting: see <see cref="StopPortalHedges"/>.</summary>
    public static IReadOnlyDictionary<string, string> PortalSettings { get; } = UnlessDisabled(new()
    {
        ["Portal:NodeTimeoutMs"] = "120000",
        ["Portal:ProxyTimeoutMs"] = "150000",
    });

    /// <summary>The environment of a child process that hosts nodes or a portal. The process's arguments override it.</summary>
    public static IReadOnlyDictionary<string, string> Variables { get; } = UnlessDisabled(new(
        NodeSettings.Concat(PortalSettings).Select(setting => KeyValuePair.Create(setting.Key.Replace(":", "__"), setting.Value)))
    {
        ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location,
        [NoPortalHedgesVariable] = "1",
    });

    /// <summary>New options for a client, to which the caller adds the address.</summary>
    public static DaprDynamoClientOptions Client => new() { TimeoutMs = ClientTimeoutMs };

    /// <summary>Returns <see cref="Variables"/> together with other variables, which take precedence.</summary>
    public static Dictionary<string, string> VariablesWith(IReadOnlyDictionary<string, string>? others) =>
        Variables.Where(variable => others?.ContainsKey(variable.Key) != true).Concat(others?.AsEnumerable() ?? []).ToDictionary();

    /// <summary>Replaces the short connect timeout that a client gets from dependency injection.</summary>
    public static IServiceCollection AddLongConnectTimeout(this IServiceCollection services) => services.ConfigureHttpClientDefaults(
        static http => http.UseSocketsHttpHandler(static (handler, _) => handler.ConnectTimeout = TestTimeout.Max));

    /// <summary>Converts settings to command-line arguments.</summary>
    internal static IEnumerable<string> ToArguments(IReadOnlyDictionary<string, string> settings) =>
        settings.Select(setting => $"--{setting.Key}={setting.Value}");

    /// <summary>Makes a portal send a request to a second node only if the first one fails, and not if it is slow.</summary>
    internal static void StopPortalHedges(IServiceCollection services) =>
        services.AddKeyedSingleton<TimeProvider>(PortalHedgeClockKey, new StoppedClock());

    private static Dictionary<string, string> UnlessDisabled(Dictionary<string, string> settings) => IsDisabled ? [] : settings;
}
