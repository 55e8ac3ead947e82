using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using DaprDynamo.Benchmarks.Backups;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Configuration;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Growth;

/// <summary>Measures how soon a follower catches up, and how soon a change reaches it and many configuration providers.</summary>
internal static class FollowRun
{
    private const string Prefix = "load/";
    private const int Rounds = 2;
    private const int Changes = 50;
    private const int SettingsChanges = 10;
    private const int Providers = 50;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    internal static Command CreateCommand(Option<int> nodes)
    {
        Option<int> keys = new("--keys") { Description = "How many keys are followed", DefaultValueFactory = _ => 100_000 };
        Command command = new("follow", "Compare following keys with listing them, and measure how soon changes and settings arrive")
        {
            nodes, keys,
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(nodes), parsed.GetValue(keys)));
        return command;
    }

    private static async Task RunAsync(int nodeCount, int keyCount)
    {
        var options = new LoadedClusterOptions(nodeCount, keyCount, Connections: 32, ValueSizeBytes: 128, CacheFolder: null);
        await using var cluster = await LoadedCluster.StartAsync(options, NodeClusterOptions.CurrentNodeProgram[0]);
        var client = BackupRun.ClientOf(cluster);
        await MeasureCatchUpAsync(client);
        await MeasureChangesAsync(client, BackupRun.ClientOf(cluster));
        await MeasureSettingsAsync(cluster, client);
    }

    /// <summary>Both take turns, and each counts with its best round, so that the first one's warm-up does not matter.</summary>
    private static async Task MeasureCatchUpAsync(DaprDynamoClient client)
    {
        var (listing, following, count) = (double.MaxValue, double.MaxValue, 0);
        for (var round = 0; round < Rounds; round++)
        {
            var watch = Stopwatch.StartNew();
            count = await client.FollowAsync<JsonElement>(Prefix).TakeWhile(static item => item.Kind == FollowItemKind.Value).CountAsync();
            following = Math.Min(following, watch.Elapsed.TotalSeconds);
            watch.Restart();
            var listed = await client.ListAsync<JsonElement>(Prefix).CountAsync();
            listing = Math.Min(listing, watch.Elapsed.TotalSeconds);
            if (listed != count)
            {
                throw new InvalidOperationException($"The list has {listed} keys, and the follower {count}.");
            }
        }

        Console.WriteLine(Invariant($"{count} keys: list {listing:0.00} s, follow {following:0.00} s, ratio {following / listing:0.00}"));
    }

    private static async Task MeasureChangesAsync(DaprDynamoClient client, DaprDynamoClient writer)
    {
        await using var items = client.FollowAsync<int>("changes/").GetAsyncEnumerator();
        await items.MoveNextAsync();
        await ReportAsync("A change reached a follower", Changes, async value =>
        {
            var arrival = items.MoveNextAsync();
            await writer.OverwriteAsync("changes/1", value);
            await arrival;
        });
    }

    private static async Task MeasureSettingsAsync(NodeCluster cluster, DaprDynamoClient writer)
    {
        await writer.OverwriteAsync("settings", new { version = -1 });
        var roots = Enumerable.Range(0, Providers)
            .Select(_ => new ConfigurationBuilder().AddDaprDynamo(BackupRun.ClientOf(cluster), "settings").Build()).ToList();
        await ReportAsync($"A change reached all {Providers} providers", SettingsChanges, async version =>
        {
            var arrivals = roots.ConvertAll(static root =>
            {
                var reloaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                root.GetReloadToken().RegisterChangeCallback(_ => reloaded.SetResult(), null);
                return reloaded.Task;
            });
            await writer.OverwriteAsync("settings", new { version });
            await Task.WhenAll(arrivals);
        });
        roots.ForEach(static root => ((IDisposable)root).Dispose());
    }

    /// <summary>Prints the time from the start of a write to its arrival. The first write is cold, and is printed apart.</summary>
    private static async Task ReportAsync(string what, int count, Func<int, Task> changeAsync)
    {
        var times = new List<double>();
        for (var value = 0; value <= count; value++)
        {
            await Task.Delay(Pause);
            var watch = Stopwatch.StartNew();
            await changeAsync(value).WithTimeoutAsync(() => "The change has not arrived.");
            times.Add(watch.Elapsed.TotalMilliseconds);
        }

        var warm = times.Skip(1).Order().ToList();
        Console.WriteLine(Invariant($"{what} in {warm[count / 2]:0} ms at the median, {warm[^1]:0} ms at most, {times[0]:0} ms at first"));
    }
}
