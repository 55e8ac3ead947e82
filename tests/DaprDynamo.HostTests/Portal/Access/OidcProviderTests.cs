using System.Text;
using System.Web;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>Tests single sign-on against the differences between providers, and their faults.</summary>
[Trait("Tier", "CI")]
public sealed class OidcProviderTests : IAsyncLifetime
{
    private const string SignedIn = "/cluster";
    private const string NoRole = "/sign-in?failure=NoRole&returnUrl=%2Fcluster";
    private const string Rejected = "/sign-in?failure=Rejected&returnUrl=%2Fcluster";

    private ScriptedIdentityProvider _provider = null!;

    public async ValueTask InitializeAsync() => _provider = await ScriptedIdentityProvider.StartAsync();

    public async ValueTask DisposeAsync() => await _provider.DisposeAsync();

    [Fact]
    public async Task UserInfo_is_requested_only_for_what_the_ID_token_lacks()
    {
        var requests = 0;
        _provider.UserInfo = () =>
        {
            Interlocked.Increment(ref requests);
            return Json("""{"sub": "id-1", "groups": ["dba"], "preferred_username": "from-user-info"}""");
        };
        await using var portal = await PortalUnderTest.StartAsync(_provider.PortalArguments);

        Assert.Equal(SignedIn, await SignInAsync(portal, """{"groups": ["developers"], "preferred_username": "from-token"}"""));
        Assert.Equal(("from-token (viewer)", 0), ((await portal.GetSignedInUserAsync()).Identity!.Name, requests));

        Assert.Equal(SignedIn, await SignInAsync(portal, "{}"));
        Assert.Equal(("from-user-info (operator)", 1), ((await portal.GetSignedInUserAsync()).Identity!.Name, requests));
    }

    [Fact]
    public async Task Unusable_UserInfo_grants_nothing_and_refuses_no_user_of_the_ID_token()
    {
        IResult[] responses =
        [
            Results.StatusCode(500), Results.StatusCode(401), Results.NoContent(), Results.Text("<html>", "text/html"), Json("{"),
            Json("[]"), Json("""{"groups": ["dba"]}"""), Json("""{"sub": "another-user", "groups": ["dba"], "name": "another"}"""),
            Json("""{"sub": "id-1", "preferred_username": "\ud83d"}"""), new AbortedResult(),
        ];
        await using var portal = await PortalUnderTest.StartAsync(_provider.PortalArguments);

        foreach (var response in responses)
        {
            _provider.UserInfo = () => response;
            Assert.Equal(Rejected, await SignInAsync(portal, "{}"));
            Assert.Equal(NoRole, await SignInAsync(portal, """{"groups": ["staff"]}"""));
            Assert.Equal(SignedIn, await SignInAsync(portal, """{"groups": ["noc"]}"""));
            Assert.Equal("id-1 (monitor)", (await portal.GetSignedInUserAsync()).Identity!.Name);
        }
    }

    [Fact]
    public async Task Address_that_only_UserInfo_marks_as_unverified_grants_no_role()
    {
        const string claims = """{"email": "dba", "preferred_username": "user"}""";
        await using var portal = await PortalUnderTest.StartAsync([.. _provider.PortalArguments, "--Portal:Oidc:RoleClaim=email"]);

        _provider.UserInfo = () => Json("""{"sub": "id-1", "email": "dba", "email_verified": false}""");
        Assert.Equal(NoRole, await SignInAsync(portal, claims));

        _provider.UserInfo = () => Results.StatusCode(429);
        Assert.Equal(Rejected, await SignInAsync(portal, claims));

        _provider.UserInfo = () => Json("""{"sub": "id-1", "email": "dba"}""");
        Assert.Equal(SignedIn, await SignInAsync(portal, claims));
    }

    [Fact]
    public async Task Refusal_logs_the_names_of_the_claims_but_not_their_values()
    {
        _provider.UserInfo = () => Json("""{"sub": "id-1", "realm_access": {"roles": ["private-role"]}}""");
        await using var portal = await PortalUnderTest.StartAsync(_provider.PortalArguments);

        Assert.Equal(NoRole, await SignInAsync(portal, """{"_claim_names": {"groups": "private-source"}}"""));

        Assert.Contains("_claim_names.groups", portal.Output, StringComparison.Ordinal);
        Assert.Contains("realm_access.roles", portal.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("private-", portal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task First_sign_in_after_a_key_rotation_succeeds_but_an_unpublished_key_fails()
    {
        await using var portal = await PortalUnderTest.StartAsync(_provider.PortalArguments);
        Assert.Equal(SignedIn, await SignInAsync(portal, _provider.Claims));

        _provider.PublishedKey = ScriptedIdentityProvider.CreateKey();
        Assert.Equal(SignedIn, await SignInAsync(portal, _provider.Claims));

        _provider.SigningKey = ScriptedIdentityProvider.CreateKey();
        Assert.Equal(Rejected, await SignInAsync(portal, _provider.Claims));

        // The failed attempt has just reloaded the keys. The next reload must not be minutes away.
        _provider.PublishedKey = _provider.SigningKey;
        await Poll.UntilAsync(async () => await SignInAsync(portal, _provider.Claims) == SignedIn, () => portal.Output);
    }

    [Theory]
    [InlineData("{}", false)]
    [InlineData("""{"token_endpoint_auth_methods_supported": ["client_secret_basic", "client_secret_post"]}""", false)]
    [InlineData("""{"token_endpoint_auth_methods_supported": ["client_secret_basic", "private_key_jwt"]}""", true)]
    public async Task Client_secret_is_sent_once_by_a_method_that_the_provider_offers(string discovery, bool usesHeader)
    {
        _provider.Discovery = discovery;
        await using var portal = await PortalUnderTest.StartAsync([.. _provider.PortalArguments, "--Portal:Oidc:ClientSecret=a:b+c"]);

        Assert.Equal(SignedIn, await SignInAsync(portal, _provider.Claims));

        var header = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes("portal:a%3Ab%2Bc"))}";
        Assert.Equal(usesHeader ? (header, "", "") : ("", "portal", "a:b+c"), _provider.ClientCredentials);
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"token_endpoint_auth_methods_supported": ["client_secret_basic", "client_secret_post"]}""")]
    public async Task Client_secret_moves_to_the_header_once_the_form_is_refused(string discovery)
    {
        (_provider.Discovery, _provider.RequiresHeader) = (discovery, true);
        await using var portal = await PortalUnderTest.StartAsync([.. _provider.PortalArguments, "--Portal:Oidc:ClientSecret=secret"]);

        Assert.Equal(SignedIn, await SignInAsync(portal, _provider.Claims));
        Assert.Equal(SignedIn, await SignInAsync(portal, _provider.Claims));

        Assert.Equal(3, _provider.TokenRequestCount);
    }

    [Theory]
    [InlineData("id_token_signing_alg_values_supported", "HS256", "ES256")]
    [InlineData("response_modes_supported", "form_post", "query")]
    [InlineData("token_endpoint_auth_methods_supported", "client_secret_jwt", "client_secret_basic")]
    public async Task Log_names_a_list_without_any_supported_choice(string list, string unsupported, string supported)
    {
        Assert.True(await WarnsAsync($"\"{unsupported}\""));
        Assert.False(await WarnsAsync($"\"{unsupported}\", \"{supported}\""));

        async Task<bool> WarnsAsync(string choices)
        {
            _provider.Discovery = $$"""{"{{list}}": [{{choices}}]}""";
            await using var portal = await PortalUnderTest.StartAsync([.. _provider.PortalArguments, "--Portal:Oidc:ClientSecret=secret"]);
            using var started = await portal.Http.GetAsync("/sign-in/oidc");
            return portal.Output.Contains(list, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Refused_pushed_request_is_not_reported_as_an_outage()
    {
        _provider.Discovery = $$"""{"pushed_authorization_request_endpoint": "{{_provider.Authority}}/pushed"}""";
        await using var portal = await PortalUnderTest.StartAsync(_provider.PortalArguments);

        using var started = await portal.Http.GetAsync("/sign-in/oidc?returnUrl=%2Fcluster");

        Assert.Equal(Rejected, started.Headers.Location!.OriginalString);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Profile_scope_is_requested_unless_it_is_omitted(bool omits)
    {
        await using var portal = await PortalUnderTest.StartAsync(
            [.. _provider.PortalArguments, $"--Portal:Oidc:OmitsProfileScope={omits}"]);

        using var started = await portal.Http.GetAsync("/sign-in/oidc");

        Assert.Equal(!omits, HttpUtility.ParseQueryString(started.Headers.Location!.Query)["scope"]!.Split(' ').Contains("profile"));
    }

    [Theory]
    [InlineData("{}", "login")]
    [InlineData("""{"prompt_values_supported": ["none", "login", "consent"]}""", "login")]
    [InlineData("""{"prompt_values_supported": ["login", "select_account"]}""", "select_account")]
    [InlineData("""{"prompt_values_supported": ["none"]}""", null)]
    public async Task Switching_accounts_uses_a_prompt_that_the_provider_offers(string discovery, string? prompt)
    {
        _provider.Discovery = discovery;
        await using var portal = await PortalUnderTest.StartAsync(_provider.PortalArguments);

        using var started = await portal.Http.GetAsync("/sign-in/oidc?switchAccount=true");

        Assert.Equal(prompt, HttpUtility.ParseQueryString(started.Headers.Location!.Query)["prompt"]);
    }

    private static IResult Json(string text) => Results.Text(text, "application/json");

    private Task<string> SignInAsync(PortalUnderTest portal, string claims)
    {
        _provider.Claims = claims;
        return TestIdentityProvider.SignInAsync(portal, user: "");
    }

    private sealed class AbortedResult : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            httpContext.Abort();
            return Task.CompletedTask;
        }
    }
}
