using System.ComponentModel.DataAnnotations;
using System.Net;
using DaprDynamo.Core.Membership;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Portal.Configuration;

/// <summary>How the portal reaches the nodes.</summary>
public enum TransportKind
{
    /// <summary>Over HTTP, at the nodes' own addresses.</summary>
    Direct,

    /// <summary>Through the portal's Dapr sidecar, by app ID.</summary>
    Dapr,
}

/// <summary>The settings of the portal: the section <c>Portal</c> of its configuration.</summary>
public sealed record PortalOptions : IValidatableObject
{
    /// <summary>The section's name.</summary>
    public const string Section = "Portal";

    /// <summary>The longest history that the portal can keep, in hours.</summary>
    internal const int MaxHistoryHours = 24;

    private const string SignInSettings = $"{nameof(Token)} or {nameof(Oidc)}:{nameof(OidcOptions.Authority)}";
    private const string FirstLocalNode = "http://127.0.0.1:5081";
    private const string FirstDaprNode = "node-1";

    /// <summary>
    /// Seed nodes from which the portal discovers the cluster. Each is <c>http://host:port</c>, <c>id=http://host:port</c> or, with Dapr,
    /// an app ID. If empty, the portal uses <c>http://127.0.0.1:5081</c> (with Dapr, <c>node-1</c>).
    /// </summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>How the portal reaches the nodes. Must match <c>Dynamo:Transport</c> on the nodes.</summary>
    public TransportKind Transport { get; init; } = TransportKind.Direct;

    /// <summary>
    /// Name of a Dapr secret store from which the portal reads its tokens at startup. Name each secret after its setting, such as
    /// <c>Portal:Token</c>. Secrets override values that are set elsewhere. If empty, no secret store is used.
    /// </summary>
    public string SecretStore { get; init; } = "";

    /// <summary>
    /// A JSON file with settings, or a folder in which each file is a <c>.json</c> file or one setting, such as <c>Portal__Token</c>. They
    /// override the environment and the command line. Changed tokens take effect within seconds, and other settings at the next start.
    /// </summary>
    public string SecretsPath { get; init; } = "";

    /// <summary>The nodes' <c>Dynamo:ClusterToken</c>. Leave it empty if the nodes have none.</summary>
    public string ClusterToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>The nodes' <c>Dynamo:ApiToken</c>, or a named client's token. Leave it empty if the nodes require none.</summary>
    public string ApiToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>
    /// Token that grants the operator role. Users sign in with it, and programs send it as <c>Authorization: Bearer</c>. Without it and
    /// without <c>Oidc:Authority</c>, every user is an operator. The portal must then listen only on loopback addresses, and requests that
    /// arrive through a Dapr sidecar can use only the key API (<c>/v1</c>).
    /// </summary>
    public string Token { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>Further values that are accepted in place of <c>Token</c>.</summary>
    public IReadOnlyList<string> AcceptedTokens { get; init; } = [];

    /// <summary>Token that grants the read-only viewer role. If empty, that role is disabled.</summary>
    public string ViewerToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>Further values that are accepted in place of <c>ViewerToken</c>.</summary>
    public IReadOnlyList<string> AcceptedViewerTokens { get; init; } = [];

    /// <summary>
    /// Token that grants access to the portal's <c>/metrics</c> and nothing else. It requires <c>Token</c> or <c>Oidc:Authority</c>.
    /// </summary>
    public string MetricsToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>Further values that are accepted in place of <c>MetricsToken</c>.</summary>
    public IReadOnlyList<string> AcceptedMetricsTokens { get; init; } = [];

    /// <summary>
    /// Whether a portal without <c>Token</c> and <c>Oidc:Authority</c> may lend the nodes' tokens to everyone, and stays open while its
    /// secrets have a fault. It must still listen only on loopback addresses.
    /// </summary>
    public bool AllowAnonymous { get; init; }

    /// <summary>
    /// Path prefix under which a reverse proxy serves the portal, such as <c>/dynamo</c>. The proxy may strip the prefix or keep it. An
    /// <c>X-Forwarded-Prefix</c> header from a trusted proxy overrides this setting.
    /// </summary>
    [RegularExpression(
        "(/[A-Za-z0-9._~-]+)*/?",
        ErrorMessage = "the value must be a path such as /dynamo, and may contain only letters, digits and . _ ~ -")]
    public string PathBase { get; init; } = "";

    /// <summary>
    /// Trusted reverse proxies: addresses or networks such as <c>10.0.0.0/8</c>. The portal accepts the headers <c>X-Forwarded-For</c>,
    /// <c>-Proto</c>, <c>-Host</c> and <c>-Prefix</c> only from these proxies.
    /// </summary>
    public IReadOnlyList<string> Proxies { get; init; } = [];

    /// <summary>
    /// Marks all cookies <c>Secure</c> and enables HSTS, which makes browsers use HTTPS for the portal's entire host name. Enable this
    /// setting if the portal is behind a proxy that terminates TLS but does not send <c>X-Forwarded-Proto</c>.
    /// </summary>
    public bool HttpsOnly { get; init; }

    /// <summary>Disables all changes through this portal, even for operators. Equivalent to <c>--read-only</c>.</summary>
    public bool ReadOnly { get; init; }

    /// <summary>
    /// Saves the members' addresses in <c>nodes.json</c>. After a restart, the portal tries these addresses if no node in <c>Nodes</c>
    /// responds.
    /// </summary>
    public bool RememberNodes { get; init; } = true;

    /// <summary>
    /// Directory for the audit log (<c>audit.jsonl</c>), the history (<c>history.db</c>), <c>nodes.json</c>, <c>rights.json</c> and the
    /// keys that protect sign-in cookies. If empty, the portal uses <c>data/portal</c> in the working directory.
    /// </summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>
    /// How long the portal keeps traces, events, charts and the ring in <c>history.db</c>, in hours. With 0, it deletes that file and keeps
    /// a day of history in memory only.
    /// </summary>
    [Range(0, MaxHistoryHours)]
    public int HistoryHours { get; init; } = MaxHistoryHours;

    /// <summary>
    /// URL of the Seq server that stores the nodes' logs, such as <c>http://localhost:5341</c>. If set, logged requests link to Seq.
    /// </summary>
    public string SeqUrl { get; init; } = "";

    /// <summary>Timeout for the portal's requests to a node's admin API, in milliseconds.</summary>
    [Range(100, 600_000)]
    public int NodeTimeoutMs { get; init; } = 5000;

    /// <summary>
    /// Total timeout for a key API request that the portal forwards, including retries on other nodes, in milliseconds. Set it higher
    /// than <c>Dynamo:RequestTimeoutMs</c>.
    /// </summary>
    [Range(100, 600_000)]
    public int ProxyTimeoutMs { get; init; } = 10_000;

    /// <summary>
    /// Rate limit for the key API, in requests per second per client address. Requests over the limit get 429 with <c>Retry-After</c>.
    /// </summary>
    [Range(1, 1_000_000)]
    public int MaxRequestsPerSecond { get; init; } = 1000;

    /// <summary>Number of requests that one client can send in a burst before <c>MaxRequestsPerSecond</c> applies.</summary>
    [Range(1, 1_000_000)]
    public int MaxRequestBurst { get; init; } = 2000;

    /// <summary>
    /// Maximum number of concurrent key API requests from all clients. Requests over the limit get 503 with <c>Retry-After</c>.
    /// </summary>
    [Range(1, 100_000)]
    public int MaxProxyRequests { get; init; } = 1000;

    /// <summary>The settings of single sign-on.</summary>
    public OidcOptions Oidc { get; init; } = new();

    internal TokenSetting TokenSetting => new(nameof(Token), Token, nameof(AcceptedTokens), AcceptedTokens);

    internal TokenSetting ViewerTokenSetting => new(nameof(ViewerToken), ViewerToken, nameof(AcceptedViewerTokens), AcceptedViewerTokens);

    internal TokenSetting MetricsTokenSetting =>
        new(nameof(MetricsToken), MetricsToken, nameof(AcceptedMetricsTokens), AcceptedMetricsTokens);

    /// <summary>Whether callers must authenticate. If not, every caller is an operator.</summary>
    internal bool RequiresSignIn => Token.Length > 0 || Oidc.IsEnabled;

    /// <summary>The configured seed nodes, or the default seed if none are configured.</summary>
    internal IReadOnlyList<string> EffectiveNodes =>
        Nodes.Count > 0 ? Nodes : [Transport == TransportKind.Dapr ? FirstDaprNode : FirstLocalNode];

    /// <summary>The configured data directory, or the default if none is configured.</summary>
    internal string EffectiveDataDirectory => DataDirectory.Length > 0 ? DataDirectory : Path.Combine("data", "portal");

    /// <summary>How long history is kept, on disk or in memory.</summary>
    internal TimeSpan HistoryDuration => TimeSpan.FromHours(HistoryHours == 0 ? MaxHistoryHours : HistoryHours);

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        foreach (var problem in Seed.Validate(Nodes, throughDapr: Transport == TransportKind.Dapr))
        {
            yield return Invalid(nameof(Nodes), problem);
        }

        foreach (var proxy in Proxies.Where(proxy => ParseNetwork(proxy) is null))
        {
            yield return Invalid(nameof(Proxies), $"'{proxy}' must be an address such as 10.0.0.1 or a network such as 10.0.0.0/8");
        }

        if (Proxies.Count > 0 && !RequiresSignIn)
        {
            yield return Invalid(
                nameof(Proxies), $"set {SignInSettings} too; otherwise anyone could change the cluster through one of these proxies");
        }

        if (SeqUrl.Length > 0 && !(Uri.TryCreate(SeqUrl, UriKind.Absolute, out var seq) && seq.Scheme is "http" or "https"))
        {
            yield return Invalid(nameof(SeqUrl), $"'{SeqUrl}' must be an address such as http://localhost:5341");
        }

        if ((ApiToken.Length > 0 || ClusterToken.Length > 0) && !RequiresSignIn && !AllowAnonymous)
        {
            yield return Invalid(
                nameof(Token),
                $"without a sign-in, anyone could use the nodes' tokens through the portal. Set it or {Section}:Oidc:Authority, "
                + $"or allow that with {Section}:AllowAnonymous=true");
        }

        foreach (var problem in ValidateTokens())
        {
            yield return problem;
        }
    }

    /// <summary>The value of <see cref="RequiresSignIn"/>, for code that runs before the options are bound.</summary>
    internal static bool IsSignInConfigured(IConfiguration configuration) =>
        !string.IsNullOrWhiteSpace(configuration[$"{Section}:{nameof(Token)}"]) || OidcOptions.IsEnabledIn(configuration);

    /// <summary>Parses an IP address or a CIDR network; returns null if the text is neither.</summary>
    internal static IPNetwork? ParseNetwork(string? proxy)
    {
        if (IPAddress.TryParse(proxy, out var address))
        {
            return new IPNetwork(address, 8 * address.GetAddressBytes().Length);
        }

        return IPNetwork.TryParse(proxy, out var network) ? network : null;
    }

    private IEnumerable<ValidationResult> ValidateTokens()
    {
        TokenSetting[] others =
            [TokenSetting, ViewerTokenSetting, new(nameof(ClusterToken), ClusterToken), new(nameof(ApiToken), ApiToken)];
        return
        [
            .. others.Append(MetricsTokenSetting).SelectMany(static token => token.Validate()),
            .. MetricsTokenSetting.ValidateGuarded(RequiresSignIn, SignInSettings),
            .. TokenSetting.ValidateDistinct(others, [MetricsTokenSetting]),
            .. ViewerTokenSetting.ValidateGuarded(RequiresSignIn, SignInSettings),
            .. TokenSetting.ValidateDistinct([TokenSetting], [ViewerTokenSetting]),
        ];
    }

    private static ValidationResult Invalid(string name, string problem) => new(problem, [name]);
}
