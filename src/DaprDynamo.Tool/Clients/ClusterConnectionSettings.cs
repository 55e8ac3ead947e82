using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Settings;

namespace DaprDynamo.Tool.Clients;

/// <summary>The command-line options that select a cluster. Null means that the option was not given.</summary>
/// <param name="Address">An <see cref="AddressList"/>.</param>
/// <param name="LocalPort">The port of a local cluster's portal.</param>
/// <param name="ApiToken">The bearer token for the key API.</param>
/// <param name="ClusterToken">The bearer token for the admin API.</param>
internal sealed record ClusterArguments(
    string? Address = null, int? LocalPort = null, string? ApiToken = null, string? ClusterToken = null);

/// <summary>The addresses and tokens that a command uses, resolved from options, environment and saved settings.</summary>
/// <param name="Addresses">The addresses of nodes or portals; empty for the local cluster.</param>
/// <param name="ApiToken">The bearer token for the key API; null to send none.</param>
/// <param name="ClusterToken">The bearer token for the admin API; null to send none.</param>
internal sealed record ClusterConnectionSettings(IReadOnlyList<Uri> Addresses, string? ApiToken, string? ClusterToken)
{
    internal const string AddressVariable = "DAPRDYNAMO_ADDRESS";

    internal const string ApiTokenVariable = "DAPRDYNAMO_API_TOKEN";

    internal const string ClusterTokenVariable = "DAPRDYNAMO_CLUSTER_TOKEN";

    // The environment variables that set the nodes' tokens. The tool also reads them, because a local cluster that was started in the same
    // environment requires these tokens.
    private const string LocalApiTokenVariable = "Dynamo__ApiToken";
    private const string LocalClusterTokenVariable = "Dynamo__ClusterToken";

    /// <summary>
    /// Whether <see cref="ApiToken"/> comes from the settings file. A saved token is sent only to saved addresses, and never to other
    /// nodes that the client discovers.
    /// </summary>
    internal bool IsApiTokenSaved { get; init; }

    internal bool IsLocal => Addresses.Count == 0;

    /// <summary>
    /// Resolves each setting from the command line, then the environment, then the settings file. Saved tokens are used only if every
    /// address is a saved one, because any other may belong to an untrusted server.
    /// </summary>
    /// <exception cref="ToolException">The address or a token is malformed.</exception>
    internal static ClusterConnectionSettings Resolve(ClusterArguments given, Func<string, string?> variable, SavedSettings saved)
    {
        string? Known(string name) => variable(name) is { Length: > 0 } value ? value : null;
        var savedAddresses = saved.Address is null ? [] : AddressList.Parse(saved.Address);
        var addresses = given switch
        {
            { Address: { } text } => AddressList.Parse(text),
            { LocalPort: not null } => [],
            _ => SelectingVariable.Read(variable, AddressVariable) is { } named ? AddressList.Parse(named) : savedAddresses,
        };
        var usable = AllowsSavedTokens(savedAddresses, addresses) ? saved : new SavedSettings();
        string? Local(string name) => addresses.Count == 0 ? Known(name) : null;
        var explicitApiToken = given.ApiToken ?? Known(ApiTokenVariable);
        var apiToken = explicitApiToken ?? usable.ApiToken ?? Local(LocalApiTokenVariable);
        var clusterToken = given.ClusterToken ?? Known(ClusterTokenVariable) ?? usable.ClusterToken ?? Local(LocalClusterTokenVariable);
        return new ClusterConnectionSettings(addresses, ParseToken(apiToken, "api-token"), ParseToken(clusterToken, "cluster-token"))
        {
            IsApiTokenSaved = explicitApiToken is null && usable.ApiToken is not null,
        };
    }

    /// <summary>Whether tokens that were saved for some addresses may go to others. No address stands for the local cluster.</summary>
    internal static bool AllowsSavedTokens(IReadOnlyList<Uri> saved, IReadOnlyList<Uri> selected) =>
        selected.Count == 0 ? saved.Count == 0 : selected.All(saved.Contains);

    /// <summary>Removes a byte order mark and surrounding white space, which come with a token that was read from a file.</summary>
    /// <returns>Null if there is no token.</returns>
    /// <exception cref="ToolException">The token cannot be sent in an HTTP header. The message does not quote it.</exception>
    internal static string? ParseToken(string? text, string name)
    {
        var token = text?.TrimStart('\uFEFF').Trim();
        if (token.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            throw new ToolException(
                $"The {name} contains a line break or another character that is not printable ASCII.", ExitCodes.BadArguments);
        }

        return string.IsNullOrEmpty(token) ? null : token;
    }

    public override string ToString() => $"{nameof(ClusterConnectionSettings)} of {AddressList.Format(Addresses)}";
}
