using System.Text.Json;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Repeats <c>status</c> until it reports a state, because nodes notice changes in the background.</summary>
internal static class StatusChecks
{
    internal static async Task<JsonElement> WaitForProblemAsync(this ToolRun tool, string kind)
    {
        var result = await RepeatAsync(tool, result => ListProblems(result, kind).Any());
        result.ShouldEndWith(ExitCodes.Unhealthy);
        Assert.NotEqual("Healthy", result.Json.GetProperty("health").GetString());
        return ListProblems(result, kind).First();
    }

    internal static async Task WaitUntilHealthyAsync(this ToolRun tool)
    {
        var result = await RepeatAsync(tool, result => result.ExitCode == ExitCodes.Success);
        Assert.Equal("Healthy", result.Json.GetProperty("health").GetString());
    }

    private static IEnumerable<JsonElement> ListProblems(ToolResult result, string kind) =>
        result.Json.GetProperty("problems").EnumerateArray().Where(problem => problem.GetProperty("kind").GetString() == kind);

    private static async Task<ToolResult> RepeatAsync(ToolRun tool, Func<ToolResult, bool> isReached)
    {
        ToolResult? result = null;
        await Poll.UntilAsync(
            async () =>
            {
                result = await tool.RunAsync("status", "--json");
                return isReached(result);
            },
            () => $"{result}");
        return result!;
    }
}
