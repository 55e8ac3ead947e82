using System.Net;
using System.Net.Http.Headers;
using System.Text;
using DaprDynamo.Contracts.Connections;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Sends the client secret by a method that the provider accepts: in a request's form, as ASP.NET Core does for tokens and for pushed
/// authorization requests, or in its <c>Authorization</c> header. A provider that offers both may accept only the one that was registered
/// for this client, which its discovery document does not state. So a refused request is sent once more, by the other method.
/// </summary>
internal sealed class OidcClientSecretHandler(OpenIdConnectOptions options)
    : DelegatingHandler(new SocketsHttpHandler { ConnectCallback = HappyEyeballs.ConnectCallback })
{
    internal const string FormMethod = "client_secret_post";
    internal const string HeaderMethod = "client_secret_basic";

    private const int MaxErrorSizeBytes = 1 << 20;

    private volatile string _preferredMethod = FormMethod;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Content is not FormUrlEncodedContent form || options.ClientSecret is null)
        {
            return await base.SendAsync(request, cancellationToken);
        }

        var provider = await options.ConfigurationManager!.GetConfigurationAsync(cancellationToken);
        var methods = ListMethods(provider.TokenEndpointAuthMethodsSupported);
        var response = await SendByAsync(methods[0], request, form, cancellationToken);
        if (methods is not [_, var other] || !await IsClientRefusedAsync(response, cancellationToken))
        {
            return response;
        }

        response.Dispose();
        response = await SendByAsync(other, request, form, cancellationToken);
        _preferredMethod = response.IsSuccessStatusCode ? other : methods[0];
        return response;
    }

    private static async Task<bool> IsClientRefusedAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.StatusCode != HttpStatusCode.BadRequest)
        {
            return response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
        }

        await response.Content.LoadIntoBufferAsync(MaxErrorSizeBytes, cancellationToken);
        var error = await response.Content.ReadAsStringAsync(cancellationToken);
        return error.Contains("invalid_client", StringComparison.Ordinal)
            || error.Contains("unauthorized_client", StringComparison.Ordinal);
    }

    /// <summary>Returns the methods to try, in order. Both are worth a try if the provider lists neither.</summary>
    private string[] ListMethods(ICollection<string> offered)
    {
        string[] both = _preferredMethod == FormMethod ? [FormMethod, HeaderMethod] : [HeaderMethod, FormMethod];
        return both.Any(offered.Contains) ? [.. both.Where(offered.Contains)] : both;
    }

    private async Task<HttpResponseMessage> SendByAsync(
        string method, HttpRequestMessage request, FormUrlEncodedContent form, CancellationToken cancellationToken)
    {
        var usesHeader = method == HeaderMethod;
        request.Content = usesHeader ? RemoveCredentials(await form.ReadAsStringAsync(cancellationToken)) : form;
        request.Headers.Authorization = usesHeader ? CreateHeader(options.ClientId!, options.ClientSecret!) : null;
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
