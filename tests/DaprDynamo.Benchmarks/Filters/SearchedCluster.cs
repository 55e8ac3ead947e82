using System.Diagnostics;
using System.Text.Json;
using DaprDynamo.Benchmarks.Backups;
using DaprDynamo.Benchmarks.Growth;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Filters;

/// <summary>Searches DaprDynamo through the typed client with its default options.</summary>
internal sealed class SearchedCluster(NodeCluster cluster, Devices devices) : ISearchedStore
{
    private const int BatchSize = 250;
    private const int ConcurrentBatches = 4;

    private static readonly KeyRange Range = new(Devices.Prefix);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly DaprDynamoClient _client = BackupRun.ClientOf(cluster);

    public string Name => "DaprDynamo";

    public TimeSpan ProcessorTime => cluster.ProcessorTime;

    public Task LoadAsync()
    {
        var entries = Enumerable.Range(0, devices.Count).Select(number => (Key: Devices.KeyOf(number), Site: number % devices.SiteCount))
            .Concat(Enumerable.Range(0, Devices.OtherKeyCount).Select(static number => (Key: Devices.OtherKeyOf(number), Site: 0)));
        var options = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentBatches };
        return Parallel.ForEachAsync(entries.Chunk(BatchSize), options, async (chunk, cancellationToken) =>
        {
            var batch = new KeyBatch();
            var creates = Array.ConvertAll(chunk, entry => batch.Create(entry.Key, Devices.At(entry.Site)));
            await _client.BatchAsync(batch, cancellationToken: cancellationToken);

            // The result of a failed operation throws.
            Array.ForEach(creates, static create => _ = create.Result);
        });
    }

    public async Task<RequestStatistics> SendAsync(SearchRequest request, int connections, double? rate, TimeSpan duration)
    {
        var statistics = new RequestStatistics();
        var latencies = Enumerable.Range(0, connections).Select(_ => statistics.CreateLatencyList()).ToList();
        await SteadyLoad.SendAsync(connections, rate, duration, async number =>
        {
            var sentAt = Stopwatch.GetTimestamp();
            var isCorrect = await SendAsync(request);
            latencies[number].Add(isCorrect
                ? Stopwatch.GetTimestamp() - sentAt
                : throw new InvalidOperationException($"{request} returned a wrong result."));
        });
        statistics.Stop();
        return statistics;
    }

    public async Task SetIndexAsync(bool isPresent)
    {
        var address = new Uri(cluster.Nodes[0].Address, $"/admin/indexes?prefix={Devices.Prefix}&path=@.site");
        using var request = new HttpRequestMessage(isPresent ? HttpMethod.Put : HttpMethod.Delete, address);
        using var response = await cluster.Http.SendAsync(request);
        response.EnsureSuccessStatusCode();
        foreach (var node in cluster.Nodes)
        {
            await Poll.UntilAsync(
                async () => await UsesIndexAsync(node) == isPresent,
                () => cluster.Output(linesOfEach: 20),
                progress: () => cluster.Nodes.Sum(static each => each.WrittenSizeBytes) >> 20);
        }
    }

    public Task SettleAsync() => LoadedCluster.WaitUntilIdleAsync(cluster);

    private async Task<bool> UsesIndexAsync(NodeProcess node)
    {
        // Probe rarely, because a probe without the index is a scan.
        await Task.Delay(PollInterval);
        var filter = Uri.EscapeDataString($"@.site == '{Devices.SearchedSite}'");
        var address = new Uri(node.Address, $"/v1?prefix={Devices.Prefix}&limit=1&filter={filter}");
        return JsonElement.Parse(await cluster.Http.GetStringAsync(address)).TryGetProperty("indexed", out var used) && used.GetBoolean();
    }

    /// <returns>Whether the result is the expected one.</returns>
    private async Task<bool> SendAsync(SearchRequest request) => request switch
    {
        SearchRequest.ListAll =>
            await _client.ListRangeAsync<Device>(Range).CountAsync(static pair => pair.Value.Value.Site == Devices.SearchedSite)
                == Devices.PerSite,
        SearchRequest.Find =>
            await _client.FindAsync<Device>(Range, static device => device.Site == Devices.SearchedSite).CountAsync() == Devices.PerSite,
        SearchRequest.Page =>
            await _client.ListRangeAsync<Device>(Range, new() { Limit = Devices.PerSite }).CountAsync() == Devices.PerSite,
        SearchRequest.Overwrite => (await _client.OverwriteAsync(NextKeyOfOtherSite(), Devices.At(NextOtherSite()))).Exists,
        _ => (await _client.GetAsync<Device>(Devices.OtherKeyOf(Random.Shared.Next(Devices.OtherKeyCount)))).Exists,
    };

    private string NextKeyOfOtherSite() => Devices.KeyOf((Random.Shared.Next(Devices.PerSite) * devices.SiteCount) + NextOtherSite());

    private int NextOtherSite() => Random.Shared.Next(1, devices.SiteCount);
}
