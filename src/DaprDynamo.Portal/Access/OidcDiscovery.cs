using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace DaprDynamo.Portal.Access;

/// <summary>Interprets the choices that a provider's discovery document offers.</summary>
internal static class OidcDiscovery
{
    private const string GoogleIssuer = "https://accounts.google.com";

    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    /// <summary>
    /// Returns the prompt that lets a user choose another account; null if there is none. Most providers list no prompts. They get
    /// <c>login</c>, which every provider must implement, but Google does not.
    /// </summary>
    internal static string? ChoosePromptForOtherAccount(OpenIdConnectConfiguration provider) => provider switch
    {
        { Issuer: GoogleIssuer } => OpenIdConnectPrompt.SelectAccount,
        { PromptValuesSupported.Count: 0 } => OpenIdConnectPrompt.Login,
        _ => new[] { OpenIdConnectPrompt.SelectAccount, OpenIdConnectPrompt.Login }.FirstOrDefault(provider.PromptValuesSupported.Contains),
    };

    /// <summary>Returns a sentence for each list in which the portal supports no choice.</summary>
    internal static IEnumerable<string> DescribeMismatches(OpenIdConnectConfiguration provider, bool hasSecret)
    {
        string[] secretMethods = [OidcClientSecretHandler.FormMethod, OidcClientSecretHandler.HeaderMethod];
        (string Name, ICollection<string> Offered, string[] Supported)[] lists =
        [
            ("id_token_signing_alg_values_supported", provider.IdTokenSigningAlgValuesSupported, Algorithms),
            ("response_modes_supported", provider.ResponseModesSupported, [OpenIdConnectResponseMode.Query]),
            ("token_endpoint_auth_methods_supported", hasSecret ? provider.TokenEndpointAuthMethodsSupported : [], secretMethods),
        ];
        return lists.Where(list => list.Offered.Count > 0 && !list.Supported.Any(list.Offered.Contains))
            .Select(list => $"Its '{list.Name}' must include {string.Join(" or ", list.Supported)}.");
    }
}
