using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Settings;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

public sealed class ConfigCommandTests : IDisposable
{
    private readonly ToolRun _tool = new();

    [Fact]
    public async Task Saved_token_is_never_shown_nor_readable_by_others()
    {
        (await _tool.RunAsync("config", "set", "address", "10.0.0.1:5081")).ShouldSucceed();
        (await _tool.RunAsync("secret-1\n", ["config", "set", "api-token"])).ShouldSucceed();
        (await _tool.RunAsync("config", "set", "cluster-token", "secret-2")).ShouldSucceed();

        var (text, json) = (await _tool.RunAsync("config"), await _tool.RunAsync("config", "--json"));
        Assert.Contains("http://10.0.0.1:5081", text.Output, StringComparison.Ordinal);
        Assert.True(json.Json.GetProperty("hasApiToken").GetBoolean());
        Assert.All([text, json], shown => Assert.DoesNotContain("secret", shown.Output + shown.Messages, StringComparison.Ordinal));
        Assert.Equal(new SavedSettings("http://10.0.0.1:5081", "secret-1", "secret-2"), new SettingsFile(_tool.SettingsPath).Read());
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_tool.SettingsPath));
        }

        (await _tool.RunAsync("config", "unset", "api-token")).ShouldSucceed();
        Assert.Null(new SettingsFile(_tool.SettingsPath).Read().ApiToken);
    }

    [Theory]
    [InlineData("http://a:1", "set address b:1", false)]
    [InlineData("http://a:1", "set address https://a:1", false)]
    [InlineData("two words", "set address a:1", false)]
    [InlineData("http://a:1", "unset address", false)]
    [InlineData("http://a:1", "set address A:1/", true)]
    [InlineData("http://a:1", "set address a:1,b:1", false)]
    [InlineData("http://a:1,http://b:1", "set address b:1,a:1", true)]
    [InlineData("http://a:1,http://b:1", "set address b:1", true)]
    [InlineData(null, "set address a:1", true)]
    [InlineData(null, "unset address", true)]
    public async Task Replacing_the_saved_address_removes_the_tokens(string? address, string command, bool areKept)
    {
        var file = new SettingsFile(_tool.SettingsPath);
        file.Write(new SavedSettings(address, "api", "cluster"));

        var result = (await _tool.RunAsync(["config", .. command.Split(' ')])).ShouldSucceed();

        Assert.Equal(areKept ? "api" : null, file.Read().ApiToken);
        Assert.Equal(areKept ? "cluster" : null, file.Read().ClusterToken);
        Assert.Equal(!areKept, result.Messages.Contains("Removed the saved tokens", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("a:1, https://b:2/ ,A:1", "http://a:1,https://b:2")]
    [InlineData("http://a:1/,b:2", "http://a:1,http://b:2")]
    [InlineData("http://proxy/one,http://proxy/two", "http://proxy/one,http://proxy/two")]
    [InlineData("http://proxy/eu,shop", "http://proxy/eu,shop")]
    public async Task Addresses_are_saved_as_one_text(string given, string saved)
    {
        (await _tool.RunAsync("config", "set", "address", given)).ShouldSucceed();

        Assert.Equal(new SavedSettings(saved), new SettingsFile(_tool.SettingsPath).Read());
    }

    [Fact]
    public async Task Corrupt_settings_file_is_reported_without_its_content()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_tool.SettingsPath)!);
        await File.WriteAllTextAsync(_tool.SettingsPath, """{"apiToken":secret""");

        var rejected = (await _tool.RunAsync("get", "cart")).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Contains(_tool.SettingsPath, rejected.Messages, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", rejected.Messages, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Error_for_an_unknown_setting_lists_the_valid_names_and_the_help_command()
    {
        var rejected = (await _tool.RunAsync("config", "set", "adress", "x")).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Contains(": 'address', 'api-token', 'cluster-token'. See 'config set --help'.", rejected.Messages, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_override_the_environment_which_overrides_the_file()
    {
        var saved = new SavedSettings("http://saved", "saved-token");
        var environment = new Dictionary<string, string>
        {
            [ClusterConnectionSettings.AddressVariable] = "http://named",
            [ClusterConnectionSettings.ApiTokenVariable] = "named-token",
        };

        Assert.Equal(("http://saved", "saved-token", null, true), Resolve(new(), [], saved));
        Assert.Equal(("http://named", "named-token", null, false), Resolve(new(), environment, saved));
        Assert.Equal(("http://given", "given-token", null, false), Resolve(new("given", ApiToken: "given-token"), environment, saved));
        Assert.Empty(Resolve(new(LocalPort: 7000), environment, saved).Addresses);
    }

    [Fact]
    public void Tokens_from_Dynamo_environment_variables_are_used_only_if_no_address_is_given()
    {
        var environment = new Dictionary<string, string> { ["Dynamo__ApiToken"] = "api", ["Dynamo__ClusterToken"] = "cluster" };

        Assert.Equal(("", "api", "cluster", false), Resolve(new(), environment, new()));
        Assert.Equal(("http://other", null, null, false), Resolve(new("http://other"), environment, new()));
    }

    [Theory]
    [InlineData("http://a", "http://other", false)]
    [InlineData("http://a", null, false)]
    [InlineData("http://a,http://b", "http://b", true)]
    [InlineData("http://a,http://b", "http://b,http://a", true)]
    [InlineData("http://a,http://b", "http://a,http://other", false)]
    [InlineData("http://proxy/a,b", "http://b", false)]
    public void Saved_tokens_are_sent_only_to_saved_addresses(string saved, string? given, bool areSent)
    {
        var arguments = given is null ? new ClusterArguments(LocalPort: 5080) : new(given);

        var resolved = Resolve(arguments, [], new SavedSettings(saved, "api", "cluster"));

        Assert.Equal((given ?? "", areSent ? "api" : null, areSent ? "cluster" : null, areSent), resolved);
    }

    [Theory]
    [InlineData("ftp://host")]
    [InlineData("http://")]
    [InlineData("two words")]
    [InlineData("a:1,")]
    [InlineData("a:1,,b:1")]
    [InlineData("a:1,ftp://b")]
    public void Invalid_address_is_rejected(string address) =>
        Assert.Equal(ExitCodes.BadArguments, Assert.Throws<ToolException>(() => AddressList.Parse(address)).ExitCode);

    /// <inheritdoc/>
    public void Dispose() => _tool.Dispose();

    private static (string Addresses, string? ApiToken, string? ClusterToken, bool IsApiTokenSaved) Resolve(
        ClusterArguments given, Dictionary<string, string> environment, SavedSettings saved)
    {
        var resolved = ClusterConnectionSettings.Resolve(given, environment.GetValueOrDefault, saved);
        return (AddressList.Format(resolved.Addresses), resolved.ApiToken, resolved.ClusterToken, resolved.IsApiTokenSaved);
    }
}
