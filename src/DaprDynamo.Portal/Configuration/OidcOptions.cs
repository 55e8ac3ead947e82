using System.ComponentModel.DataAnnotations;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Portal.Configuration;

/// <summary>The settings of single sign-on with OpenID Connect: the section <c>Portal:Oidc</c> of the configuration.</summary>
public sealed class OidcOptions : IValidatableObject
{
    /// <summary>The section's name.</summary>
    public const string Section = PortalOptions.Section + ":Oidc";

    /// <summary>
    /// Issuer URL of the OpenID Connect provider, such as <c>https://login.example/realms/staff</c>. It must use HTTPS, except on loopback.
    /// If set, all users must sign in. If empty, single sign-on is disabled.
    /// </summary>
    public string Authority { get; init; } = "";

    /// <summary>The portal's client ID at the provider. Register the portal's URL plus <c>/signin-oidc</c> as its redirect URI.</summary>
    public string ClientId { get; init; } = "";

    /// <summary>The portal's client secret. Leave it empty for a public client.</summary>
    public string ClientSecret { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>Scopes to request in addition to <c>openid</c> and <c>profile</c>, such as <c>groups</c>.</summary>
    public IReadOnlyList<string> Scopes { get; init; } = [];

    /// <summary>Whether to leave out the scope <c>profile</c>, for a provider that rejects it.</summary>
    public bool OmitsProfileScope { get; init; }

    /// <summary>
    /// The claim that lists the user's roles or groups, in the ID token or else at the UserInfo endpoint. For a nested claim, join the
    /// names with dots, as in <c>realm_access.roles</c>.
    /// </summary>
    [Required(ErrorMessage = "the value must be the name of a claim")]
    public string RoleClaim { get; init; } = "roles";

    /// <summary>
    /// The claim that names the user in the audit log. Without it, the portal uses <c>email</c> unless that is unverified, then
    /// <c>name</c> together with <c>sub</c>.
    /// </summary>
    [Required(ErrorMessage = "the value must be the name of a claim")]
    public string NameClaim { get; init; } = "preferred_username";

    /// <summary>Values of <c>RoleClaim</c> that grant the operator role. Values are case-sensitive.</summary>
    public IReadOnlyList<string> Operators { get; init; } = [];

    /// <summary>Values of <c>RoleClaim</c> that grant the read-only viewer role.</summary>
    public IReadOnlyList<string> Viewers { get; init; } = [];

    /// <summary>Values of <c>RoleClaim</c> that grant the monitor role, which sees the cluster's health but no keys or values.</summary>
    public IReadOnlyList<string> Monitors { get; init; } = [];

    /// <summary>
    /// How long a sign-in through the provider lasts, in hours. Activity does not extend it. A role that the provider revokes stays in
    /// effect for at most this long.
    /// </summary>
    [Range(1, 168)]
    public int SignInHours { get; init; } = 8;

    /// <summary>Timeout for the portal's requests to the provider, in milliseconds.</summary>
    [Range(100, 600_000)]
    public int TimeoutMs { get; init; } = 10_000;

    internal bool IsEnabled => Authority.Length > 0;

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) =>
        IsEnabled ? ValidateProvider().Concat(ValidateRoles()) : FindSettingsWithoutEffect();

    /// <summary>The value of <see cref="IsEnabled"/>, for code that runs before the options are bound.</summary>
    internal static bool IsEnabledIn(IConfiguration configuration) => configuration[$"{Section}:{nameof(Authority)}"] is { Length: > 0 };

    // Without this check, a forgotten authority would leave the portal open although its operator has configured roles.
    private IEnumerable<ValidationResult> FindSettingsWithoutEffect()
    {
        (string Name, int Length)[] settings =
        [
            (nameof(ClientId), ClientId.Length), (nameof(ClientSecret), ClientSecret.Length), (nameof(Scopes), Scopes.Count),
            (nameof(Operators), Operators.Count), (nameof(Viewers), Viewers.Count), (nameof(Monitors), Monitors.Count),
            (nameof(OmitsProfileScope), OmitsProfileScope ? 1 : 0),
        ];
        return settings.Where(setting => setting.Length > 0)
            .Select(setting => Invalid(setting.Name, $"this setting has no effect without {nameof(Authority)}"));
    }

    private IEnumerable<ValidationResult> ValidateProvider()
    {
        var isUrl = Uri.TryCreate(Authority, UriKind.Absolute, out var authority);
        var isSecure = isUrl && authority is { Scheme: "https" } or { Scheme: "http", IsLoopback: true };
        if (!isSecure)
        {
            yield return Invalid(
                nameof(Authority), $"'{Authority}' must be a URL such as https://login.example; only loopback addresses may use http");
        }

        if (string.IsNullOrWhiteSpace(ClientId))
        {
            yield return Invalid(nameof(ClientId), $"this setting is required with {nameof(Authority)}");
        }

        foreach (var blank in new TokenSetting(nameof(ClientSecret), ClientSecret).Validate())
        {
            yield return blank;
        }
    }

    private IEnumerable<ValidationResult> ValidateRoles()
    {
        (string Name, IReadOnlyList<string> Values)[] roles =
            [(nameof(Operators), Operators), (nameof(Viewers), Viewers), (nameof(Monitors), Monitors)];
        if (roles.All(role => role.Values.Count == 0))
        {
            yield return Invalid(
                nameof(Operators), $"set this list, {nameof(Viewers)} or {nameof(Monitors)}; otherwise every user is refused");
        }

        foreach (var (name, _) in roles.Where(role => role.Values.Any(string.IsNullOrWhiteSpace)))
        {
            yield return Invalid(name, "the list contains a blank value");
        }
    }

    private static ValidationResult Invalid(string name, string problem) => new(problem, [name]);
}
