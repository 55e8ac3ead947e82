using DaprDynamo.Contracts.Admin;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Portal.Configuration;

/// <summary>The tokens that the portal accepts and sends now. Those in <see cref="PortalOptions"/> are from startup.</summary>
internal sealed class PortalTokens : IHostTokens<PortalOptions>
{
    internal const string OperatorRole = "operator";
    internal const string ViewerRole = "viewer";
    internal const string ScraperRole = "scraper";

    private readonly PortalOptions _initial;
    private volatile PortalOptions _current;
    private volatile IReadOnlyList<string> _faults = [];

    public PortalTokens(PortalOptions options)
    {
        _initial = options;
        _current = options;
        Replace(options);
    }

    public bool HasRoutesWithoutToken => !_initial.RequiresSignIn;

    /// <summary>Whether the portal has no sign-in, and a fault in its secrets keeps it from treating every caller as an operator.</summary>
    internal bool IsClosed => HasRoutesWithoutToken && _faults.Count > 0 && !_initial.AllowAnonymous;

    /// <summary>The operators' and viewers' tokens, with their roles.</summary>
    internal TokenSet<string> Users { get; } = new();

    internal TokenSet<string> Scrapers { get; } = new();

    /// <summary>The token for the nodes' key API; empty for none.</summary>
    internal string ApiToken => _current.ApiToken;

    /// <summary>The token for the nodes' admin API; empty for none.</summary>
    internal string ClusterToken => _current.ClusterToken;

    public bool Reloads(string setting) =>
        setting.EndsWith("Token", StringComparison.Ordinal) || setting.EndsWith("Tokens", StringComparison.Ordinal);

    public TokenUpdate Apply(PortalOptions options, IConfiguration configuration, bool hasSkippedClients)
    {
        // The portal's guards and pages are set up once, for the tokens that exist at startup.
        if (Presence(options) != Presence(_initial))
        {
            return TokenUpdate.Rejected(
                $"adding or removing one of {PortalOptions.Section}:Token, ApiToken and ClusterToken needs a restart");
        }

        if (options.RequiresSignIn != _initial.RequiresSignIn)
        {
            return TokenUpdate.Rejected($"adding or removing {OidcOptions.Section}:{nameof(OidcOptions.Authority)} needs a restart");
        }

        Replace(options);
        return new(Rejection: null, SkippedParts: []);
    }

    public void SetFaults(IReadOnlyList<string> faults) => _faults = faults;

    internal TokensResponse ReadUsage() =>
        new() { NodeId = "portal", Tokens = [.. Users.ReadUsage(), .. Scrapers.ReadUsage()], Errors = _faults };

    private static (bool, bool, bool) Presence(PortalOptions options) =>
        (options.Token.Length > 0, options.ApiToken.Length > 0, options.ClusterToken.Length > 0);

    private void Replace(PortalOptions options)
    {
        const string Section = PortalOptions.Section;
        Users.Replace([.. options.TokenSetting.Define(Section, OperatorRole), .. options.ViewerTokenSetting.Define(Section, ViewerRole)]);
        Scrapers.Replace(options.MetricsTokenSetting.Define(Section, ScraperRole));
        _current = options;
    }
}
