using DaprDynamo.HostTests.Client;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

public sealed class PatchCommandTests(RunningStore store) : IClassFixture<RunningStore>, IDisposable
{
    private readonly string _key = $"key/{Guid.NewGuid():N}";
    private readonly ToolRun _tool = new([(ClusterConnectionSettings.AddressVariable, store.Address.ToString())]);

    [Fact]
    public async Task Increment_accepts_negative_numbers_and_keeps_38_digits()
    {
        Assert.Equal("-2.5", (await _tool.RunAsync("increment", _key, "-2.5", "--min", "-3")).ShouldSucceed().Output.TrimEnd());

        var report = (await _tool.RunAsync("increment", _key, "1234567890123456789012345678901234567.8", "--json")).ShouldSucceed().Json;

        Assert.Equal("[1234567890123456789012345678901234565.3]", report.GetProperty("incremented").GetRawText());
    }

    [Theory]
    [InlineData(ExitCodes.ConditionNotMet, "below the minimum", "increment", "-1", "--min", "0")]
    [InlineData(ExitCodes.ConditionNotMet, "above the maximum", "increment", "--max", "0")]
    [InlineData(ExitCodes.ConditionNotMet, "ETag", "increment", "--if-match", "*")]
    [InlineData(ExitCodes.NotFound, "no value", "increment", "--no-create")]
    [InlineData(ExitCodes.NotFound, "no value", "patch", "{}", "--merge")]
    [InlineData(ExitCodes.BadArguments, "must be a number", "increment", "1,5")]
    [InlineData(ExitCodes.BadArguments, "digits", "increment", "1e40")]
    [InlineData(ExitCodes.BadArguments, "--merge", "patch", "{}")]
    [InlineData(ExitCodes.BadArguments, "--merge", "patch", "[]", "--merge", "--create")]
    [InlineData(ExitCodes.BadArguments, "JSON", "patch", "[{")]
    [InlineData(ExitCodes.BadArguments, "needs --create", "patch", "[]", "--initial-ttl", "1h")]
    public async Task Rejection_has_its_exit_code_and_writes_nothing(int exitCode, string message, string command, params string[] rest)
    {
        var result = (await _tool.RunAsync([command, _key, .. rest])).ShouldEndWith(exitCode);

        Assert.Contains(message, result.Messages, StringComparison.Ordinal);
        Assert.Empty(result.Output);
        Assert.False((await store.Client().GetAsync<int>(_key)).Exists);
    }

    [Fact]
    public async Task Patch_prints_its_increments_or_the_rejected_operation()
    {
        const string patch = """[{"op":"increment","path":"/n","value":2},{"op":"test","path":"/n","value":2}]""";

        Assert.Equal("2", (await _tool.RunAsync(patch, ["patch", _key, "--create"])).ShouldSucceed().Output.TrimEnd());

        var report = (await _tool.RunAsync("patch", _key, patch, "--json")).ShouldEndWith(ExitCodes.ConditionNotMet).Json;
        Assert.Equal(("test-failed", 1), (report.GetProperty("reason").GetString(), report.GetProperty("patchOperation").GetInt32()));
    }

    public void Dispose() => _tool.Dispose();
}
