using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

/// <summary>The rule for secret files that set the same setting, at startup and on a reload.</summary>
public sealed class SecretConflictTests : IDisposable
{
    private const string Item = "Dynamo__Clients__a__Tokens__";

    private readonly SecretsFolder _secrets = new();

    private enum Edit
    {
        AddStaleCopy,
        Rotate,
        RevokeAll,
        BreakOriginal,
        Restart,
    }

    public void Dispose() => _secrets.Dispose();

    [Theory]
    [InlineData("""["x","y"]""", """["y","z"]""", "y")]
    [InlineData("""["x","y"]""", """["y","x"]""", "x,y")]
    [InlineData("""["x"]""", """["z"]""", "")]
    [InlineData("[]", """["z"]""", "")]
    [InlineData("""["x"]""", "[]", "")]
    public void Only_values_in_all_files_count_at_startup_and_later(string first, string second, string expected)
    {
        _secrets.Write(("Dynamo__Clients__a.json", Tokens(first)));
        using var running = Start();

        _secrets.Write(("copy.json", Tokens(second)));
        Reload(running);
        using var restarted = Start();

        Assert.Equal((expected, expected), (ListTokens(running), ListTokens(restarted)));
    }

    [Theory]
    [InlineData(null, "0", "1", "x,y")]
    [InlineData("""["z"]""", "1", "2", "z,x,y")]
    [InlineData("""["y","z"]""", "0", "1", "y")]
    [InlineData("[]", "0", "1", "")]
    public void Files_with_one_value_form_one_list_that_may_extend_another(string? list, string x, string y, string expected)
    {
        _secrets.Write(("a.json", list is null ? null : Tokens(list)), (Item + x, "x"), (Item + y, "y"));

        using var configuration = Start();

        Assert.Equal(expected, ListTokens(configuration));
    }

    [Fact]
    public void Client_without_settings_conflicts_with_its_stale_copy()
    {
        _secrets.Write(("a.json", """{"Dynamo":{"Clients":{"a":{}}}}"""), ("copy.json", Tokens("""["old"]""")));

        using var configuration = Start();

        Assert.Equal("", ListTokens(configuration));
    }

    [Theory]
    [InlineData("""{ "Write": ["a/"] }""", "", "a/")]
    [InlineData("""{ "Tokens": ["old"], "Read": ["a/"] }""", "old", null)]
    public void List_that_the_original_omits_is_not_revived_by_its_stale_copy(string original, string tokens, string? writable)
    {
        _secrets.Write(("a.json", Client(original)), ("copy.json", Client("""{ "Tokens": ["old"], "Write": ["a/"] }""")));

        using var configuration = Start();

        Assert.Equal((tokens, writable), (ListTokens(configuration), configuration["Dynamo:Clients:a:Write:0"]));
    }

    [Fact]
    public void Files_with_different_lists_of_a_client_do_not_conflict()
    {
        _secrets.Write(("rights.json", Client("""{ "Write": ["a/"] }""")), ("tokens.json", Tokens("""["x"]""")));

        using var configuration = Start();

        Assert.Equal(("x", "a/"), (ListTokens(configuration), configuration["Dynamo:Clients:a:Write:0"]));
    }

    [Fact]
    public void Conflict_in_a_setting_of_the_host_fails_the_start_and_a_reload()
    {
        _secrets.Write(("Dynamo__ApiToken", "first"));
        using var running = Start();

        _secrets.Write(("secrets.json", """{"Dynamo":{"ApiToken":"second"}}"""));

        Assert.Throws<OptionsValidationException>(() => Reload(running));
        Assert.Throws<OptionsValidationException>(Start);
    }

    [Fact]
    public void Folder_that_disappears_fails_a_reload_and_the_start()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_secrets.Path, "mount")).FullName;
        _secrets.Write(("mount/a.json", Tokens("""["new"]""")));
        using var running = StartFrom(folder);

        Directory.Delete(folder, recursive: true);

        Assert.Throws<OptionsValidationException>(() => Reload(running));
        Assert.Throws<OptionsValidationException>(() => StartFrom(folder));
    }

    [Theory]
    [InlineData("Dynamo__Clients__a.json", "a.json")]
    [InlineData("Dynamo__Clients.json", "Dynamo__Clients__a.json")]
    [InlineData("teams.json", "Dynamo__Clients.json")]
    [Trait("Tier", "CI")]
    public void No_order_of_edits_revives_a_token_while_its_original_file_exists(string original, string copy)
    {
        var stale = Tokens("""["old"]""");
        foreach (var edits in Permute(Enum.GetValues<Edit>()))
        {
            _secrets.Write((original, stale), (copy, null));
            var host = Start();
            var isRevoked = false;
            Assert.Equal("old", ListTokens(host));
            foreach (var edit in edits)
            {
                _secrets.Write(FilesOf(edit));
                isRevoked |= edit is Edit.Rotate or Edit.RevokeAll;
                host = edit == Edit.Restart ? Restart(host) : host;
                Reload(host);
                var isAccepted = ListTokens(host).Contains("old", StringComparison.Ordinal);
                Assert.False(isRevoked && isAccepted, $"Accepted after {edit} in: {string.Join(", ", edits)}");
            }

            _secrets.Write((original, Tokens("""["new"]""")), (copy, null));
            Reload(host);
            Assert.Equal("new", ListTokens(host));
            host.Dispose();
        }

        (string, string?)[] FilesOf(Edit edit) => edit switch
        {
            Edit.AddStaleCopy => [(copy, stale)],
            Edit.Rotate => [(original, Tokens("""["new"]"""))],
            Edit.RevokeAll => [(original, Tokens("[]"))],
            Edit.BreakOriginal => [(original, "{")],
            _ => [],
        };
    }

    private static IEnumerable<Edit[]> Permute(Edit[] edits) => edits.Length == 0
        ? [[]]
        : edits.SelectMany(first => Permute([.. edits.Except([first])]).Select(rest => (Edit[])[first, .. rest]));

    private static string Tokens(string list) => Client($$"""{ "Tokens": {{list}} }""");

    private static string Client(string settings) => $$"""{ "Dynamo": { "Clients": { "a": {{settings}} } } }""";

    private static string ListTokens(IConfiguration configuration) =>
        string.Join(',', configuration.GetSection("Dynamo:Clients:a:Tokens").GetChildren().Select(token => token.Value));

    private static void Reload(IConfigurationRoot configuration) => configuration.Reload();

    /// <summary>Loads the files over an environment that still has the token "old".</summary>
    private static ConfigurationManager StartFrom(string path)
    {
        var configuration = new ConfigurationManager();
        configuration.AddInMemoryCollection([new("Dynamo:SecretsPath", path), new("Dynamo:Clients:a:Tokens:0", "old")]);
        configuration.AddSecretFiles<NodeOptions>(NodeOptions.Section);
        return configuration;
    }

    private ConfigurationManager Start() => StartFrom(_secrets.Path);

    /// <returns>The running host if the start fails, which revives nothing.</returns>
    private ConfigurationManager Restart(ConfigurationManager running)
    {
        try
        {
            var restarted = Start();
            running.Dispose();
            return restarted;
        }
        catch (OptionsValidationException)
        {
            return running;
        }
    }
}
