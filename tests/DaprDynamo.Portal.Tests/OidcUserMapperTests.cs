using System.Security.Claims;
using System.Text.Json;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Configuration;
using Xunit;

namespace DaprDynamo.Portal.Tests;

public sealed class OidcUserMapperTests
{
    [Theory]
    [InlineData("groups", """{"groups": "dba"}""", null, "operator")]
    [InlineData("groups", """{"groups": [null, {}, "dev", "dba"]}""", null, "operator")]
    [InlineData("groups", """{"groups": [42]}""", null, "viewer")]
    [InlineData("is_admin", """{"is_admin": true}""", null, "operator")]
    [InlineData("groups", """{"Groups": "dba", "other": {"groups": "dba"}}""", null, null)]
    [InlineData("groups", "{}", """{"groups": ["dba"]}""", "operator")]
    [InlineData("groups", """{"groups": ["staff"]}""", """{"groups": ["dba"]}""", "operator")]
    [InlineData("groups", """{"groups": ["dev"]}""", """{"groups": ["dba"]}""", "viewer")]
    [InlineData("realm_access.roles", """{"realm_access": {"roles": ["dba"]}}""", null, "operator")]
    [InlineData("realm_access.roles", """{"realm_access": "dba"}""", null, null)]
    [InlineData("access.my.app.roles", """{"access": {"my": {}, "my.app": {"roles": ["dba"]}}}""", null, "operator")]
    [InlineData("https://shop.example/roles", """{"https://shop.example/roles": ["dba"]}""", null, "operator")]
    [InlineData("a.b", """{"a": {"b": "dba"}, "a.b": "dev"}""", null, "viewer")]
    [InlineData("email", """{"email": "dba"}""", null, "operator")]
    [InlineData("email", """{"email": "dba", "email_verified": true}""", null, "operator")]
    [InlineData("email", """{"email": "dba", "email_verified": "True"}""", null, "operator")]
    [InlineData("email", """{"email": "dba", "email_verified": false}""", null, null)]
    [InlineData("email", """{"email": "dba", "email_verified": "false"}""", null, null)]
    [InlineData("email", """{"email": "dba", "email_verified": false}""", """{"email": "dba"}""", null)]
    [InlineData("email", """{"email": "own", "email_verified": true}""", """{"email": "dba", "email_verified": false}""", null)]
    [InlineData("email", """{"email": "dba", "xms_edov": false}""", null, null)]
    [InlineData("email", """{"email": "own", "email_verified": true}""", """{"email": "dba"}""", null)]
    [InlineData("email", """{"email": "dba"}""", """{"email": "own", "email_verified": true}""", null)]
    [InlineData("email", """{"email": "own", "email_verified": true}""", """{"email": "dba", "email_verified": true}""", "operator")]
    [InlineData("email", """{"email": ["own", "dba"], "email_verified": true}""", null, null)]
    [InlineData("email", """{"email": "dba"}""", """{"email": "DBA", "email_verified": true}""", "operator")]
    [InlineData("profile.email", """{"profile": {"email": "dba", "email_verified": false}}""", null, null)]
    [InlineData("phone_number", """{"phone_number": "dba", "phone_number_verified": false}""", null, null)]
    [InlineData("groups", """{"groups": "dba", "email_verified": false}""", null, "operator")]
    public void Role_comes_from_the_first_source_that_grants_one(string roleClaim, string idToken, string? userInfo, string? role)
    {
        var oidc = new OidcOptions { RoleClaim = roleClaim, Operators = ["dba", "true"], Viewers = ["dev", "42"] };

        var user = new OidcUserMapper(new PortalOptions { Oidc = oidc }).CreateUser(CreateAccount(idToken, userInfo));

        Assert.Equal(role, user?.FindFirst(ClaimTypes.Role)!.Value);
    }

    [Theory]
    [InlineData("""{"sub": "s", "name": "n", "email": "e", "preferred_username": "p"}""", null, "p")]
    [InlineData("""{"sub": "s", "name": "n", "email": "e"}""", """{"preferred_username": "p"}""", "p")]
    [InlineData("""{"sub": "s", "name": "n", "email": "e", "preferred_username": " "}""", null, "e")]
    [InlineData("""{"sub": "s", "name": "n", "email": "e", "email_verified": false}""", null, "n [s]")]
    [InlineData("""{"sub": "s"}""", "{}", "s")]
    public void Name_falls_back_to_the_address_the_full_name_and_the_subject(string idToken, string? userInfo, string name) =>
        Assert.Equal($"{name} (viewer)", new OidcUserMapper(new PortalOptions()).NameOf(CreateAccount(idToken, userInfo), "viewer"));

    [Fact]
    public void Unverified_address_is_no_name_even_if_it_is_the_name_claim()
    {
        var mapper = new OidcUserMapper(new PortalOptions { Oidc = new() { NameClaim = "email" } });

        Assert.Equal("s (viewer)", mapper.NameOf(CreateAccount("""{"sub": "s", "email": "e", "email_verified": false}""", null), "viewer"));
    }

    [Fact]
    public void Address_without_a_mark_is_a_name_only_after_UserInfo_has_responded()
    {
        var mapper = new OidcUserMapper(new PortalOptions { Oidc = new() { NameClaim = "email", RoleClaim = "role", Viewers = ["dev"] } });
        var account = CreateAccount("""{"sub": "s", "email": "e", "role": "dev"}""", null);

        Assert.True(mapper.NeedsUserInfo(account));
        Assert.Equal("s (viewer)", mapper.NameOf(account with { HasUserInfoFailed = true }, "viewer"));
    }

    [Fact]
    public void Description_of_many_claims_is_one_line_of_limited_length()
    {
        var claims = JsonSerializer.Serialize(Enumerable.Range(0, 1000).ToDictionary(index => $"{index}\n{new string('x', 1000)}"));

        var description = CreateAccount(claims, claims).DescribeClaims();

        Assert.InRange(description.Length, 1000, 20_000);
        Assert.DoesNotContain('\n', description);
    }

    private static OidcAccount CreateAccount(string idToken, string? userInfo) =>
        new(new OidcClaims(JsonElement.Parse(idToken))) { UserInfo = userInfo is null ? null : new(JsonElement.Parse(userInfo)) };
}
