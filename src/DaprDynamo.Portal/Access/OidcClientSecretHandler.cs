using System.Net.Http.Headers;
using System.Text;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Moves the client secret from a request's form into its <c>Authorization</c> header, if the provider's discovery document offers only
/// that method. ASP.NET Core always uses the form, both for tokens and for pushed authorization requests.
/// </summary>
internal sealed class OidcClientSecretHandler(OpenIdConnectOptions options) : DelegatingHandler(new HttpClientHandler())
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Content is FormUrlEncodedContent form && options.ClientSecret is { } secret)
        {
            var provider = await options.ConfigurationManager!.GetConfigurationAsync(cancellationToken);
            var methods = provider.TokenEndpointAuthMethodsSupported;
            if (methods.Contains("client_secret_basic") && !methods.Contains("client_secret_post"))
            {
                request.Content = RemoveCredentials(await form.ReadAsStringAsync(cancellationToken));
                request.Headers.Authorization = CreateHeader(options.ClientId!, secret);
            }
        }

        return await base.SendAsync(request, cancellationToken);
    }

    private static FormUrlEncodedContent RemoveCredentials(string form)
    {
        var fields = QueryHelpers.ParseQuery(form);
        fields.Remove(OpenIdConnectParameterNames.ClientSecret);

        // A pushed authorization request must keep the ID (RFC 9126). In a token request, it could count as a second credential.
        if (fields.ContainsKey(OpenIdConnectParameterNames.GrantType))
        {
            fields.Remove(OpenIdConnectParameterNames.ClientId);
        }

        return new(fields.Select(field => KeyValuePair.Create(field.Key, field.Value.ToString())));
    }

    // RFC 6749, section 2.3.1, escapes both parts, unlike plain Basic authentication.
    private static AuthenticationHeaderValue CreateHeader(string clientId, string secret) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Uri.EscapeDataString(clientId)}:{Uri.EscapeDataString(secret)}")));
}
