using DaprDynamo.Client;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Keys;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Keys and values with characters that split lines or control a terminal.</summary>
public sealed class KeyTextTests : IDisposable
{
    private const string Hostile = "a\u009b2J\u202eb\u2028\u001b[2J";

    private readonly ToolRun _tool = new();

    [Theory]
    [InlineData("orders/17", "orders/17")]
    [InlineData(@"Käse C:\new 👩‍💻", @"Käse C:\new 👩‍💻")]
    [InlineData("\"quoted\"", "\"quoted\"")]
    [InlineData("\"", "\"")]
    [InlineData("\"\\ud800\"", "\"\\ud800\"")]
    [InlineData("\"a\\u000ab\"", "\"a\\u000ab\"")]
    [InlineData("tmp/x\norders/17", "\"tmp/x\\norders/17\"")]
    [InlineData("a\tb\\\"", "\"a\\u0009b\\\\\\\"\"")]
    [InlineData("a\u2028\u200f", "\"a\\u2028\\u200f\"")]
    [InlineData("\"a\\nb\"", "\"\\\"a\\\\nb\\\"\"")]
    public void Key_is_quoted_only_if_it_has_control_characters_or_already_looks_quoted(string key, string shown)
    {
        Assert.Equal(shown, KeyText.Format(key));
        Assert.Equal(key, KeyText.Parse(shown));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Passing_the_output_of_list_to_delete_removes_exactly_the_listed_keys()
    {
        await using var node = await TestNode.StartAsync();
        var client = Connect(node);
        string[] temporary = ["tmp/x\norders/17", "tmp/\0\r", "tmp/a b", "tmp/" + new string('\u0001', 1020)];
        string[] others = ["orders/17", KeyText.Format(temporary[0]), "--prefix=orders/", "@orders"];
        foreach (var key in temporary.Concat(others))
        {
            await client.CreateAsync(key, 1);
        }

        var listed = await LinesAsync("list", "tmp/");
        Assert.Equal(listed[1..], await LinesAsync("list", "tmp/", "--after", listed[0]));
        Assert.Equal([listed[0]], await LinesAsync("list", listed[0]));
        await DeleteAsync(listed);
        Assert.Equal(others.Order(StringComparer.Ordinal), await client.ListAsync().ToListAsync());

        await DeleteAsync(await LinesAsync("list"));
        Assert.Empty(await client.ListAsync().ToListAsync());
    }

    [Fact]
    public async Task No_command_prints_unsafe_characters_of_a_key_or_value()
    {
        await using var node = await TestNode.StartAsync();
        var key = $"tmp/\n{Hostile}";
        await node.Http.PostAsync(
            $"/v1/{Uri.EscapeDataString(key)}",
            new StringContent("{\"value\":\"a\u009b2J\u202eb\u2028\\u001b[2J\"}", System.Text.Encoding.UTF8, "application/json"));
        Assert.Equal(Hostile, (await Connect(node).GetAsync<string>(key)).Value);
        Assert.Equal(Hostile + Environment.NewLine, (await _tool.RunAsync("get", key, "--text")).Output);
        AssertOneSafeLine(await _tool.RunAsync("list", "--values"));

        _tool.IsOutTerminal = true;
        string[][] commands =
        [
            ["list"], ["list", "--values"], ["list", "--values", "--json"], ["get", key], ["get", key, "--text"], ["get", key, "--json"],
            ["put", key, "1", "--create"], ["delete", "--prefix", key, "--dry-run"], ["delete", "--prefix", key], ["delete", key],
        ];
        foreach (var command in commands)
        {
            AssertOneSafeLine(await _tool.RunAsync(command));
        }
    }

    [Fact]
    public async Task Messages_quote_and_escape_a_key_in_the_same_way_as_the_list_command()
    {
        await using var node = await TestNode.StartAsync();
        Connect(node);
        const string listed = "\"a\\nb\"";
        string[][] commands =
        [
            ["put", listed, "1"], ["put", listed, "2", "--create"], ["delete", "--prefix", listed, "--dry-run"], ["delete", listed],
            ["delete", listed], ["get", listed],
        ];
        foreach (var command in commands)
        {
            var result = await _tool.RunAsync(command);
            Assert.Contains(listed, result.Output + result.Messages, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Watch_prints_one_line_per_change()
    {
        await using var node = await TestNode.StartAsync();
        var client = Connect(node);
        var position = await client.GetWatchPositionAsync();
        await client.CreateAsync("tmp/x\norders/17", 1);
        _tool.StopsAfterFirstLine = true;

        var result = await _tool.RunAsync("watch", "--from", position).WithTimeoutAsync(() => node.Output(20));

        Assert.EndsWith("  \"tmp/x\\norders/17\"" + Environment.NewLine, result.Output, StringComparison.Ordinal);
    }

    public void Dispose() => _tool.Dispose();

    private static void AssertOneSafeLine(ToolResult result)
    {
        var text = (result.Output + result.Messages).TrimEnd('\r', '\n');
        Assert.Contains(@"\u202e", text, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain(text, letter => letter is '\n' or '\u001b' or '\u009b' or '\u202e' or '\u2028');
    }

    private DaprDynamoClient Connect(TestNode node)
    {
        _tool.Environment[ClusterConnectionSettings.AddressVariable] = node.Address.ToString();
        return new DaprDynamoClient(node.Http, LongTimeouts.Client with { BaseAddress = node.Address });
    }

    private async Task<string[]> LinesAsync(params string[] command) =>
        (await _tool.RunAsync(command)).ShouldSucceed().Output.ReplaceLineEndings("\n").Split('\n')[..^1];

    private async Task DeleteAsync(string[] lines)
    {
        foreach (var line in lines)
        {
            (await _tool.RunAsync("delete", "--", line)).ShouldSucceed();
        }
    }
}
