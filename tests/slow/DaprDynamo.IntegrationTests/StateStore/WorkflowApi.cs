using System.Text.Json;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Workflows;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>A sidecar's HTTP API for workflows, which is the same for every SDK.</summary>
internal static class WorkflowApi
{
    /// <summary>Each SDK, with and without packing.</summary>
    public static TheoryData<string, bool> SdksAndLayouts => new()
    {
        { RecordedWorkflows.DotNet, true },
        { RecordedWorkflows.DotNet, false },
        { RecordedWorkflows.JavaScript, true },
        { RecordedWorkflows.JavaScript, false },
    };

    /// <summary>Returns the command of an SDK's application, or skips the test if it cannot run.</summary>
    internal static string[] Command(string sdk = RecordedWorkflows.DotNet)
    {
        DaprApplication.CheckPrerequisites();
        if (sdk == RecordedWorkflows.DotNet)
        {
            return ["DaprDynamo.ActorApp.dll"];
        }

        Needs.DaprJavaScriptSdk();
        return [Path.Combine(Programs.RepositoryRoot, "tests", "support", "DaprDynamo.ActorApp", "orders.js")];
    }

    /// <param name="http">A client with another timeout; null for the application's.</param>
    /// <returns>The sidecar's error; null after a success.</returns>
    internal static async Task<string?> TrySendAsync(this DaprApplication app, string path, object? body = null, HttpClient? http = null)
    {
        using var response = await (http ?? app.Http).PostAsJsonAsync(UrlOf(app, path), body ?? new { });
        return response.IsSuccessStatusCode ? null : await response.Content.ReadAsStringAsync();
    }

    internal static async Task SendAsync(this DaprApplication app, string path, object? body = null) =>
        Assert.Null(await app.TrySendAsync(path, body));

    /// <summary>
    /// Starts an instance whose ID is free. Dapr repeats a start after any error, so it finds the instance if a save has timed out but
    /// taken effect. That counts as a success.
    /// </summary>
    /// <inheritdoc cref="TrySendAsync"/>
    internal static async Task<string?> TryStartAsync(
        this DaprApplication app, string id, object input, string name = "GrowingWorkflow", HttpClient? http = null)
    {
        var error = await app.TrySendAsync($"{name}/start?instanceID={id}", input, http);
        return error?.Contains($"an active workflow with ID '{id}' already exists", StringComparison.Ordinal) == true ? null : error;
    }

    /// <summary>
    /// Starts many workflows at once. Dapr responds only when a workflow has had its first turn, which competes with the turns of all
    /// others, so the timeout applies between two responses.
    /// </summary>
    internal static async Task StartAllAsync(this DaprApplication app, IEnumerable<string> ids, object input, string name)
    {
        using var http = new HttpClient { Timeout = TestTimeout.LongWork };
        var starts = ids.Select(async id => Assert.Null(await app.TryStartAsync(id, input, name, http))).ToList();
        var all = Task.WhenAll(starts);
        await Poll.UntilAsync(() => all.IsCompleted, app.Output, progress: () => starts.Count(static start => start.IsCompleted));
        await all;
    }

    /// <summary>Repeats the request, because the sidecar rejects workflows until the application has registered.</summary>
    internal static Task StartWorkflowAsync(this DaprApplication app, string id, object input, string name = "GrowingWorkflow") =>
        Poll.ForValueAsync(() => app.TryStartAsync(id, input, name), static error => error is null, $"{id} does not start.");

    internal static Task<ReportedWorkflow> WaitForAsync(this DaprApplication app, string id, string status) =>
        app.WaitForAsync(id, report => report.Status == status);

    internal static async Task<ReportedWorkflow> WaitForAsync(this DaprApplication app, string id, Func<ReportedWorkflow, bool> condition)
    {
        ReportedWorkflow? report = null;
        await Poll.UntilAsync(async () => condition(report = await app.ReportAsync(id)), () => $"{report}\n{app.Output()}");
        return report!;
    }

    /// <summary>Names the status, because the JavaScript SDK sets an empty one in the first turn.</summary>
    internal static Task<ReportedWorkflow> WaitForCustomStatusAsync(this DaprApplication app, string id, string status) =>
        app.WaitForAsync(id, report => report.CustomStatus?.Trim('"') == status);

    /// <summary>Waits until a growing workflow awaits an event, and has this sum.</summary>
    internal static Task<ReportedWorkflow> WaitForSumAsync(this DaprApplication app, string id, int sum) =>
        app.WaitForCustomStatusAsync(id, $"{sum}");

    internal static async Task ExpectResultAsync(this DaprApplication app, string id, int result) =>
        Assert.Equal($"{result}", (await app.WaitForAsync(id, "COMPLETED")).Output);

    /// <returns>A report whose status is the whole response if the sidecar cannot load the instance.</returns>
    internal static async Task<ReportedWorkflow> ReportAsync(this DaprApplication app, string id)
    {
        using var response = await app.Http.GetAsync(UrlOf(app, id));
        var report = await response.Content.ReadFromJsonAsync<JsonElement>();
        var properties = report.TryGetProperty("properties", out var found) ? found : JsonElement.Parse("{}");
        return new(
            id,
            TextOf(report, "workflowName") ?? "",
            TextOf(report, "runtimeStatus") ?? report.ToString(),
            TextOf(properties, "dapr.workflow.input"),
            TextOf(properties, "dapr.workflow.output"),
            TextOf(properties, "dapr.workflow.custom_status"),
            TextOf(properties, "dapr.workflow.failure.error_message"));

        static string? TextOf(JsonElement json, string property) =>
            json.TryGetProperty(property, out var text) && text.GetString() is { Length: > 0 } value ? value : null;
    }

    private static Uri UrlOf(DaprApplication app, string path) => new(app.Sidecar.HttpAddress, $"/v1.0/workflows/dapr/{path}");
}
