using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.Access;

/// <summary>
/// The tokens of the named clients. Each client is validated by itself, so that one team's mistake cannot block another's revocation, or
/// the node's start. An invalid client gains nothing. It keeps its previous rights for those of its previous tokens that it still lists.
/// </summary>
/// <param name="Definitions">The tokens to accept.</param>
/// <param name="Errors">Why clients are invalid.</param>
internal sealed record ClientTokens(IReadOnlyList<TokenDefinition<KeyRights>> Definitions, IReadOnlyList<string> Errors)
{
    private const string Section = NodeOptions.Section;

    /// <summary>Returns the settings of each client, including those that could not be bound.</summary>
    internal static IEnumerable<IConfigurationSection> ListSections(IConfiguration configuration) =>
        configuration.GetSection($"{Section}:{nameof(NodeOptions.Clients)}").GetChildren();

    internal static ClientTokens Read(NodeOptions options, IConfiguration configuration, IEnumerable<AcceptedToken<KeyRights>> previous)
    {
        var previousByClient = previous.ToLookup(static token => token.Grant.Client?.Name, StringComparer.OrdinalIgnoreCase);
        var sharedSecrets = FindSharedSecrets(options);
        List<TokenDefinition<KeyRights>> definitions = [];
        List<string> errors = [];
        foreach (var settings in ListSections(configuration))
        {
            var name = settings.Key;
            var client = options.Clients.GetValueOrDefault(name) ?? new();
            var error = SectionBinding.FindErrorInNamedSection<ClientOptions>(settings) ?? FindError(name, client, sharedSecrets);
            if (error is null)
            {
                definitions.AddRange(client.TokenSettingOf(name).Define(Section, KeyRights.Of(name, client)));
            }
            else
            {
                definitions.AddRange(SelectStillListed(previousByClient[name], settings));
                errors.Add(error);
            }
        }

        return new(definitions, errors);
    }

    /// <summary>Finds the values that would grant more than their setting says, because several clients or settings have them.</summary>
    private static HashSet<string> FindSharedSecrets(NodeOptions options) =>
    [
        .. options.Clients.Select(static client => client.Value.TokenSettingOf(client.Key))
            .Concat([options.ClusterTokenSetting, options.ApiTokenSetting, options.MetricsTokenSetting])
            .SelectMany(static token => token.Values.Select(static each => each.Secret).Distinct())
            .CountBy(static secret => secret)
            .Where(static uses => uses.Value > 1)
            .Select(static uses => uses.Key),
    ];

    private static string? FindError(string name, ClientOptions client, HashSet<string> sharedSecrets) =>
        client.Validate(name, sharedSecrets).Select(static error => $"'{Section}:{error.MemberNames.Single()}': {error.ErrorMessage}")
            .FirstOrDefault();

    // Any value counts, because the mistake can be in the name or the shape of the list.
    private static IEnumerable<TokenDefinition<KeyRights>> SelectStillListed(
        IEnumerable<AcceptedToken<KeyRights>> tokens, IConfigurationSection settings)
    {
        var values = settings.AsEnumerable().Select(static setting => Secrets.Trim(setting.Value)).ToHashSet(StringComparer.Ordinal);
        return tokens.Where(token => values.Contains(token.Secret))
            .Select(static token => new TokenDefinition<KeyRights>(token.Setting, token.Secret, token.Grant));
    }
}
