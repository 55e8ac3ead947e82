using System.ComponentModel.DataAnnotations;
using DaprDynamo.Portal.Configuration;
using Xunit;

namespace DaprDynamo.Portal.Tests;

public sealed class OidcOptionsTests
{
    [Theory]
    [InlineData("https://login.example/realms/staff", "portal", "", "dba", "")]
    [InlineData("http://127.0.0.1:8080", "portal", "secret\n", "dba", "")]
    [InlineData("http://login.example", "portal", "", "dba", "Authority")]
    [InlineData("login.example", "portal", "", "dba", "Authority")]
    [InlineData(" ", "portal", "", "dba", "Authority")]
    [InlineData("https://login.example", "", "", "dba", "ClientId")]
    [InlineData("https://login.example", "portal", "\n", "dba", "ClientSecret")]
    [InlineData("https://login.example", "portal", "", null, "Operators")]
    [InlineData("https://login.example", "portal", "", "", "Operators")]
    [InlineData("", "portal", "", null, "ClientId")]
    public void Validation_names_the_invalid_setting(string authority, string clientId, string secret, string? group, string invalid)
    {
        var options = new OidcOptions
        {
            Authority = authority,
            ClientId = clientId,
            ClientSecret = secret,
            Operators = group is null ? [] : [group],
        };

        Assert.Equal(invalid, string.Join(", ", options.Validate(new ValidationContext(options)).SelectMany(error => error.MemberNames)));
    }
}
