using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.Benchmarks.Pages;

/// <summary>
/// Simulates a browser tab that shows a portal page: it loads the page, opens a Blazor circuit and acknowledges each render batch. Fifty
/// real browsers would use more CPU than the system that is being measured.
/// </summary>
internal sealed partial class SimulatedPage : IAsyncDisposable
{
    private readonly HubConnection _connection;
    private readonly ConcurrentDictionary<string, long> _seenAtMs = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _firstRender = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string? _error;
    private long _receivedBytes;

    private SimulatedPage(HubConnection connection, Uri address)
    {
        _connection = connection;
        Address = address;
        connection.On<int, byte[]>("JS.RenderBatch", OnRenderBatchAsync);
        connection.On<long, string, string, int, long, int>("JS.BeginInvokeJS", OnJavaScriptCallAsync);
        connection.On<int, string>("JS.AttachComponent", static (_, _) => { });
        connection.On<long>("JS.EndUpdateRootComponents", static _ => { });
        connection.On<string>("JS.Error", error => _error = error);
        connection.Closed += failure =>
        {
            _firstRender.TrySetException(new InvalidOperationException($"{Address} was closed: {_error ?? failure?.Message}"));
            return Task.CompletedTask;
        };
    }

    /// <summary>The page's URL.</summary>
    public Uri Address { get; }

    /// <summary>The total size of the render batches that the page has received, in bytes.</summary>
    public long ReceivedBytes => Interlocked.Read(ref _receivedBytes);

    /// <summary>Whether the circuit is still connected and has reported no error.</summary>
    public bool IsOpen => _connection.State == HubConnectionState.Connected && _error is null;

    /// <summary>
    /// For each marker key (a key that the benchmark writes to measure the portal's delay), the time at which it first appeared on the
    /// page, in Unix milliseconds.
    /// </summary>
    public IReadOnlyDictionary<string, long> MarkerFirstSeenAtMs => _seenAtMs;

    /// <summary>Opens a page and waits for its first interactive render.</summary>
    public static async Task<SimulatedPage> OpenAsync(HttpClient http, Uri address)
    {
        var html = await http.GetStringAsync(address);
        var connection = new HubConnectionBuilder().WithUrl(new Uri(address, "/_blazor"));
        connection.Services.AddSingleton<IHubProtocol, BlazorPack>();
        var page = new SimulatedPage(connection.Build(), address);
        await page._connection.StartAsync();
        var root = new Uri(address, "/").ToString();
        _ = await page._connection.InvokeAsync<string?>("StartCircuit", root, address.ToString(), "[]", "")
            ?? throw new InvalidOperationException($"The portal did not start a circuit for {address}.");
        var operations = Components().Matches(html).Select((component, index) => new JsonObject
        {
            ["type"] = "add",
            ["ssrComponentId"] = index + 1,
            ["marker"] = JsonNode.Parse(component.Groups[1].Value),
        });
        var state = State().Match(html).Groups[1].Value;
        var update = new JsonObject { ["batchId"] = 1, ["operations"] = new JsonArray([.. operations]) };
        await page._connection.SendAsync("UpdateRootComponents", update.ToJsonString(), state);
        await page._firstRender.Task.WithTimeoutAsync();
        return page;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private async Task OnRenderBatchAsync(int batch, byte[] changes)
    {
        Interlocked.Add(ref _receivedBytes, changes.Length);
        foreach (Match mark in Marks().Matches(System.Text.Encoding.Latin1.GetString(changes)))
        {
            _seenAtMs.TryAdd(mark.Value, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        }

        await _connection.SendAsync("OnRenderCompleted", batch, null);
        _firstRender.TrySetResult();
    }

    /// <summary>Responds to a JavaScript interop call with a placeholder result, because no script runs.</summary>
    private async Task OnJavaScriptCallAsync(long call, string function, string arguments, int resultType, long target, int callType)
    {
        const int reference = 1;
        if (function == "daprDynamo.watchReading" && DotNetObject().Match(arguments) is { Success: true } list)
        {
            // Do what the page's script would: report to the portal that the mouse pointer is not over the list, so that the page keeps
            // adding new rows.
            await _connection.SendAsync(
                "BeginInvokeDotNetFromJS",
                "",
                null,
                "SetReadingAsync",
                long.Parse(list.Groups[1].Value, CultureInfo.InvariantCulture),
                "[false]");
        }

        if (call != 0)
        {
            var result = resultType switch
            {
                reference => $$"""{"__jsObjectId":{{call.ToString(CultureInfo.InvariantCulture)}}}""",
                _ when function.Contains("count", StringComparison.OrdinalIgnoreCase) => "1",
                _ => "null",
            };
            await _connection.SendAsync(
                "EndInvokeJSFromDotNet", call, true, $"[{call.ToString(CultureInfo.InvariantCulture)},true,{result}]");
        }
    }

    [GeneratedRegex("<!--Blazor:(\\{\"type\":\"server\".*?\\})-->")]
    private static partial Regex Components();

    [GeneratedRegex("<!--Blazor-Server-Component-State:(.*?)-->")]
    private static partial Regex State();

    [GeneratedRegex("\"__dotNetObject\":([0-9]+)")]
    private static partial Regex DotNetObject();

    [GeneratedRegex("marked/[0-9]+;")]
    private static partial Regex Marks();
}
