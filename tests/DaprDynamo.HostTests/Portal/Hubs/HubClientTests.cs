using System.Collections.Concurrent;
using System.Text.Json;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Hubs;

/// <summary>Tests the cluster hub with the .NET SignalR client.</summary>
public sealed class HubClientTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Client_watching_traces_receives_each_request()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var node = cluster[1];
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={node.Address.GetLeftPart(UriPartial.Authority)}"]);
        await using var hub = new HubConnectionBuilder().WithUrl(new Uri(portal.Address, "/hubs/cluster")).Build();
        var seen = new ConcurrentBag<string>();
        hub.On<TraceMessage[], int>(
            "TracesAdded", (messages, _) => Array.ForEach(messages, message => seen.Add($"{message.NodeId} {message.Request.Key}")));
        await hub.StartAsync();

        var rejection = await Assert.ThrowsAsync<HubException>(() => hub.InvokeAsync("Watch", "nothing"));
        Assert.Contains("Unknown group 'nothing'", rejection.Message, StringComparison.Ordinal);
        await hub.InvokeAsync("Watch", "traces");
        using var created = await node.Http.PostAsJsonAsync("/v1/cart", new { value = 1 });
        created.EnsureSuccessStatusCode();

        await Poll.UntilAsync(() => seen.Contains("node-1 cart"), () => $"Seen: {string.Join(", ", seen)}\n{portal.Output(20)}");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Client_receives_every_key_of_a_batch_and_the_read_of_an_open_long_poll()
    {
        const int batchSize = 150;
        await using var cluster = await TestCluster.StartAsync(1);
        var node = cluster[1];
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={node.Address.GetLeftPart(UriPartial.Authority)}"]);
        await using var hub = new HubConnectionBuilder().WithUrl(new Uri(portal.Address, "/hubs/cluster")).Build();
        var seen = new ConcurrentDictionary<long, string>();
        hub.On<TraceMessage[], int>(
            "TracesAdded", (messages, _) => Array.ForEach(messages, message => seen[message.Id] = message.Request.Key));
        await hub.StartAsync();
        await hub.InvokeAsync("Watch", "traces");

        using var stopWaiting = new CancellationTokenSource();
        var longPoll = node.Http.GetAsync(new Uri("/v1/awaited?wait=50", UriKind.Relative), stopWaiting.Token);
        await Poll.UntilAsync(() => seen.Values.Contains("awaited"), () => portal.Output(20));
        Assert.False(longPoll.IsCompleted);
        await stopWaiting.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => longPoll);

        var keys = Enumerable.Range(0, batchSize).Select(number => $"key-{number}").ToList();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1");
        request.Content = JsonContent.Create(new { operations = keys.Select(key => new { get = key }) });

        // Above 100 operations per second, a node samples by the hash of the trace ID. The hash of this ID is always sampled.
        request.Headers.Add("traceparent", "00-11111111111111111111111111111111-1111111111111111-00");
        using var batch = await node.Http.SendAsync(request);
        batch.EnsureSuccessStatusCode();
        await Poll.UntilAsync(() => !keys.Except(seen.Values).Any(), () => $"{seen.Count} entries arrived.");
        Assert.Equal(batchSize, seen.Values.Count(keys.Contains));
    }

    [Fact]
    public async Task Activity_messages_contain_no_hot_keys()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var node = cluster[1];
        using var created = await node.Http.PostAsJsonAsync("/v1/secret-cart", new { value = 1 });
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={node.Address.GetLeftPart(UriPartial.Authority)}"]);
        await using var hub = new HubConnectionBuilder().WithUrl(new Uri(portal.Address, "/hubs/cluster")).Build();
        var received = new ConcurrentBag<JsonElement>();
        hub.On<JsonElement>("ActivityTold", received.Add);
        await hub.StartAsync();

        await hub.InvokeAsync("Watch", "activity");
        await Poll.UntilAsync(() => received.Any(message => message.GetProperty("nodes").GetArrayLength() == 1), () => portal.Output(20));

        Assert.Contains("secret-cart", await node.Http.GetStringAsync(new Uri("/admin/stats", UriKind.Relative)), StringComparison.Ordinal);
        Assert.All(received, message => Assert.DoesNotContain("secret-cart", message.GetRawText(), StringComparison.Ordinal));
    }
}
