using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>
/// Clients that write continuously. Each key has a single writer, so its correct value is known: the last acknowledged value, or a later
/// one whose outcome is unknown.
/// </summary>
internal sealed class SteadyWriters(NodeCluster cluster, int clients, int keysPerClient)
{
    private static readonly TimeSpan RequestDelay = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<string, KeyHistory> _histories = new(StringComparer.Ordinal);
    private long _acknowledged;
    private long _errorResponses;
    private long _missingResponses;

    internal long Acknowledged => Interlocked.Read(ref _acknowledged);

    internal IReadOnlyCollection<string> Keys => [.. _histories.Keys];

    internal string Summary => string.Create(
        CultureInfo.InvariantCulture,
        $"{_histories.Count} keys: {Acknowledged} writes acknowledged, {Interlocked.Read(ref _errorResponses)} error responses, "
        + $"{Interlocked.Read(ref _missingResponses)} without a response");

    /// <summary>Runs all writers until <paramref name="stopping"/> is cancelled.</summary>
    internal Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(Enumerable.Range(0, clients).Select(client => WriteAsync(client, stopping)));

    /// <summary>Checks a key's stored values against its write history.</summary>
    /// <returns>A description of the lost or unexpected value, or null if the values are correct.</returns>
    internal string? FindViolation(string key, IReadOnlyList<JsonElement> values)
    {
        var history = _histories[key];
        var numbers = values.Select(value => value.GetInt64()).ToList();
        var hasLatestWrite = numbers.Contains(history.Acknowledged)
            || numbers.Exists(number => history.Unacknowledged.Contains(number) && number > history.Acknowledged);
        if (!hasLatestWrite)
        {
            return $"{key} lost its acknowledged value {history.Acknowledged}: it holds {string.Join(", ", numbers)}";
        }

        return numbers.TrueForAll(number => number >= 0 && number <= history.LastSent)
            ? null
            : $"{key} holds a value that no client wrote: {string.Join(", ", numbers)}";
    }

    private async Task WriteAsync(int client, CancellationToken stopping)
    {
        for (var turn = 0L; !stopping.IsCancellationRequested; turn++)
        {
            var key = string.Create(CultureInfo.InvariantCulture, $"client {client} key {turn % keysPerClient}");
            var history = _histories.GetOrAdd(key, _ => new KeyHistory());
            var node = cluster.Nodes[(int)((client + turn) % cluster.Nodes.Count)];
            await WriteOnceAsync(new KeyApi(cluster.Http, node.Address), key, history);

            // Throttle the load, because other tests share the CPU.
            await Task.Delay(RequestDelay, CancellationToken.None);
        }
    }

    private async Task WriteOnceAsync(KeyApi api, string key, KeyHistory history)
    {
        var number = history.LastSent + 1;
        try
        {
            if (history.MustRead)
            {
                var read = await api.GetAsync(key);
                if (read.Status is not (200 or 404))
                {
                    Interlocked.Increment(ref _errorResponses);
                    return;
                }

                history.Clock = read.Status == 200 ? read.Clock : null;
                history.MustRead = false;
            }

            history.LastSent = number;
            var value = number.ToString(CultureInfo.InvariantCulture);
            var response = history.Clock is null ? await api.PostAsync(key, value) : await api.PutAsync(key, value, history.Clock);
            if (response.Status is 200 or 201)
            {
                history.Acknowledged = number;
                history.Clock = response.Clock;
                Interlocked.Increment(ref _acknowledged);
            }
            else
            {
                history.Unacknowledged.Add(number);
                history.MustRead = true;
                Interlocked.Increment(ref _errorResponses);
            }
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            history.Unacknowledged.Add(number);
            history.MustRead = true;
            Interlocked.Increment(ref _missingResponses);
        }
    }

    /// <summary>The write history of one key. Only the key's writer accesses it while the load runs, so it needs no lock.</summary>
    private sealed class KeyHistory
    {
        public long Acknowledged { get; set; }

        public long LastSent { get; set; }

        public HashSet<long> Unacknowledged { get; } = [];

        public string? Clock { get; set; }

        public bool MustRead { get; set; }
    }
}
