using DaprDynamo.Dapr;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.HostTests.Dapr;

public class DaprSettingsTests
{
    [Theory]
    [InlineData("", "http://localhost:3500/")]
    [InlineData("DAPR_HTTP_PORT=3601", "http://localhost:3601/")]
    [InlineData("DAPR_HTTP_ENDPOINT=https://sidecar:444/some/path", "https://sidecar:444/")]
    [InlineData("DAPR_HTTP_ENDPOINT=http://sidecar:444;DAPR_HTTP_PORT=3601", "http://sidecar:444/")]
    [InlineData("DAPR_HTTP_ENDPOINT= ;DAPR_HTTP_PORT= ", "http://localhost:3500/")]
    public void Sidecar_address_comes_from_the_endpoint_variable_then_the_port_then_the_default(string variables, string expected) =>
        Assert.Equal(new Uri(expected), Read(variables).HttpEndpoint);

    [Theory]
    [InlineData("DAPR_API_TOKEN=a", "a")]
    [InlineData("DAPR_API_TOKEN= ", null)]
    [InlineData("", null)]
    public void Blank_token_is_treated_as_absent(string variables, string? expected) => Assert.Equal(expected, Read(variables).ApiToken);

    [Theory]
    [InlineData("DAPR_HTTP_PORT=many")]
    [InlineData("DAPR_HTTP_PORT=99999")]
    [InlineData("DAPR_HTTP_ENDPOINT=sidecar")]
    [InlineData("DAPR_HTTP_ENDPOINT=ftp://sidecar")]
    [InlineData("DAPR_GRPC_PORT=many")]
    public void Invalid_sidecar_address_is_rejected_with_the_name_of_its_variable(string variable)
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read(variable));

        Assert.Contains(variable.Replace("=", " is '", StringComparison.Ordinal), error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Token_with_a_line_break_is_rejected_without_showing_it()
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read("DAPR_API_TOKEN=secret\n"));

        Assert.Equal("DAPR_API_TOKEN contains a line break", error.Message);
    }

    private static DaprSettings Read(string variables)
    {
        var settings = variables.Split(';', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('=', 2))
            .ToDictionary(pair => pair[0], pair => (string?)pair[1]);
        using var services = new ServiceCollection()
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings).Build())
            .AddSidecar()
            .BuildServiceProvider();
        return services.GetRequiredService<DaprSettings>();
    }
}
