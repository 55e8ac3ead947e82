using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>
/// A fake OpenID Connect provider on a free loopback port, for the habits and faults that <see cref="TestIdentityProvider"/> lacks. It
/// signs in every browser as the subject <c>id-1</c>.
/// </summary>
internal sealed class ScriptedIdentityProvider : IAsyncDisposable
{
    // Generating a key takes longer than most tests, so all providers start with this one.
    private static readonly RSAParameters SharedKey = GenerateKey();

    private readonly WebApplication _host;

    private ScriptedIdentityProvider(X509Certificate2? certificate)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().UseUrls($"{(certificate is null ? "http" : "https")}://127.0.0.1:0")
            .ConfigureKestrel(kestrel => kestrel.ConfigureHttpsDefaults(https => https.ServerCertificate = certificate));
        builder.Services.AddRouting();
        _host = builder.Build();
        _host.MapGet("/.well-known/openid-configuration", Describe);
        _host.MapGet("/keys", ListKeys);
        _host.MapGet("/authorize", Authorize);
        _host.MapPost("/token", IssueTokensAsync);
        _host.MapPost("/pushed", static () => Results.BadRequest(new { error = "invalid_redirect_uri" }));
        _host.MapGet("/userinfo", () => UserInfo!());
    }

    internal string Authority => _host.Urls.First();

    internal string[] PortalArguments => TestIdentityProvider.ArgumentsFor(Authority);

    /// <summary>Further properties of the discovery document, as a JSON object.</summary>
    internal string Discovery { get; set; } = "{}";

    /// <summary>Further claims of the ID token, as a JSON object.</summary>
    internal string Claims { get; set; } = """{"groups": ["dba"]}""";

    /// <summary>Creates the UserInfo response; null if the provider has no such endpoint.</summary>
    internal Func<IResult>? UserInfo { get; set; }

    internal RsaSecurityKey PublishedKey { get; set; } = GetSharedKey();

    /// <summary>The key that signs ID tokens; null for <see cref="PublishedKey"/>.</summary>
    internal RsaSecurityKey? SigningKey { get; set; }

    /// <summary>The last token request's <c>Authorization</c> header, and the credentials in its form.</summary>
    internal (string Header, string ClientId, string Secret) ClientCredentials { get; private set; }

    /// <summary>Whether the client is registered for <c>client_secret_basic</c>, so that a secret in the form is refused.</summary>
    internal bool RequiresHeader { get; set; }

    internal int TokenRequestCount { get; private set; }

    internal static RsaSecurityKey GetSharedKey() => Name(SharedKey);

    internal static RsaSecurityKey CreateKey() => Name(GenerateKey());

    /// <param name="certificate">The certificate for HTTPS; null for HTTP.</param>
    internal static async Task<ScriptedIdentityProvider> StartAsync(X509Certificate2? certificate = null)
    {
        var provider = new ScriptedIdentityProvider(certificate);
        await provider._host.StartAsync();
        return provider;
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    // The code is the nonce, so that the provider needs no state.
    private static RsaSecurityKey Name(RSAParameters key) => new(key) { KeyId = Guid.NewGuid().ToString("N") };

    private static RSAParameters GenerateKey()
    {
        using var rsa = RSA.Create(2048);
        return rsa.ExportParameters(includePrivateParameters: true);
    }

    private static IResult Authorize(HttpRequest request, string nonce, string state) =>
        Results.Redirect($"{request.Query["redirect_uri"]}{QueryString.Create("code", nonce).Add("state", state)}");

    private JsonNode Describe()
    {
        var document = JsonNode.Parse(Discovery)!;
        document["issuer"] = Authority;
        document["authorization_endpoint"] = $"{Authority}/authorize";
        document["token_endpoint"] = $"{Authority}/token";
        document["jwks_uri"] = $"{Authority}/keys";
        if (UserInfo is not null)
        {
            document["userinfo_endpoint"] = $"{Authority}/userinfo";
        }

        return document;
    }

    private IResult ListKeys()
    {
        var key = JsonWebKeyConverter.ConvertFromRSASecurityKey(PublishedKey);
        return Results.Json(new { keys = new[] { new { key.Kty, key.Kid, key.N, key.E } } });
    }

    private async Task<IResult> IssueTokensAsync(HttpRequest request)
    {
        var form = await request.ReadFormAsync();
        ClientCredentials = (request.Headers.Authorization.ToString(), form["client_id"].ToString(), form["client_secret"].ToString());
        TokenRequestCount++;
        if (RequiresHeader && ClientCredentials.Header.Length == 0)
        {
            return Results.BadRequest(new { error = "invalid_client" });
        }

        var claims = JsonNode.Parse(Claims)!;
        claims["iss"] = Authority;
        claims["aud"] = "portal";
        claims["sub"] = "id-1";
        claims["nonce"] = form["code"].ToString();
        claims["iat"] = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        claims["exp"] = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds();
        var signer = new SigningCredentials(SigningKey ?? PublishedKey, SecurityAlgorithms.RsaSha256);
        var idToken = new JsonWebTokenHandler().CreateToken(claims.ToJsonString(), signer);
        return Results.Json(new { access_token = "access", token_type = "Bearer", id_token = idToken });
    }
}
