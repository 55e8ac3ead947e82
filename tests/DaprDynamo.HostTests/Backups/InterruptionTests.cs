using DaprDynamo.Backup;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.Backups;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Interrupts a small restore or backup at each of its steps in turn, repeats it, and checks the result.</summary>
[Trait("Tier", "CI")]
public sealed class InterruptionTests(InterruptionTests.OneNode node) : IClassFixture<InterruptionTests.OneNode>
{
    // This rate makes batches and pages of two keys. The skipping clock removes the waits between them.
    private const int KeysPerSecond = 20;

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(false, false, true)]
    [InlineData(false, true, false)]
    [InlineData(false, true, true)]
    [InlineData(true, false, false)]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(true, true, true)]
    public async Task Restore_gives_the_same_keys_after_any_interruption(bool overwrites, bool takesEffect, bool killsTool)
    {
        // The file needs three batches, three writes of siblings, two checks of the cluster's ID and, to overwrite, three comparisons.
        var requests = overwrites ? 11 : 8;
        for (var step = 1; step <= requests + 1; step++)
        {
            var prefix = NewPrefix();
            Entry[] existing = [EntryOf($"{prefix}e", Value("0")), EntryOf($"{prefix}f", Value("0"), Value("9", Tomorrow))];
            Entry[] entries =
            [
                EntryOf($"{prefix}a", Value("1")), EntryOf($"{prefix}b", Value("2"), Value("2"), Value("3", Tomorrow)),
                EntryOf($"{prefix}c", Value("4", Tomorrow)), EntryOf($"{prefix}d", Value("5", Tomorrow), Value("6", Tomorrow.AddHours(1))),
                EntryOf($"{prefix}e", Value("7", Tomorrow)), EntryOf($"{prefix}f", Value("8"), Value("9")),
            ];
            await new EntryWriter(node.Client, new WriteOptions()).WriteAsync(existing.ToAsyncEnumerable());
            var file = await FileOfAsync(entries);
            var options = new WriteOptions { Overwrites = overwrites, MaxKeysPerSecond = KeysPerSecond, Time = new SkippingClock() };
            using var interruption = new Interruption(step, takesEffect, killsTool);
            using var http = new HttpClient(interruption, disposeHandler: false);

            var job = new RestoreJob(node.ClientOf(http), options) { KeepsExisting = !overwrites };
            var failure = await Record.ExceptionAsync(() => job.RunAsync(new MemoryStream(file), interruption.Killed));
            var afterInterruption = await ReadClusterAsync(node.Client, prefix);
            await new RestoreJob(node.Client, options) { KeepsExisting = !overwrites }.RunAsync(new MemoryStream(file));

            var expected = (overwrites ? entries : [.. entries[..^2], .. existing]).Select(TextOf).ToList();
            Assert.Equal(step <= requests, interruption.HasHappened);
            AssertFailedOnlyByInterruption(failure, interruption);
            Assert.Subset(expected.Concat(existing.Select(TextOf)).ToHashSet(), afterInterruption.ToHashSet());
            Assert.True(failure is not null || expected.SequenceEqual(afterInterruption), $"Step {step}: success with missing keys.");
            Assert.Equal(expected, await ReadClusterAsync(node.Client, prefix));
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Interrupted_backup_never_looks_complete_or_replaces_a_good_file(bool takesEffect, bool killsTool)
    {
        var prefix = NewPrefix();
        List<Entry> entries = [.. Enumerable.Range(0, 5).Select(seed => EntryOf($"{prefix}{seed}", Noise(seed), Value("1", Tomorrow)))];
        await new EntryWriter(node.Client, new WriteOptions()).WriteAsync(entries.ToAsyncEnumerable());
        var previous = await FileOfAsync([EntryOf("previous", Value("1"))]);
        using var folder = new TempFolder();
        var path = Path.Combine(folder.Path, "a.backup");
        var step = 0;
        for (var wasInterrupted = true; wasInterrupted;)
        {
            step++;
            await File.WriteAllBytesAsync(path, previous);
            using var interruption = new Interruption(step, takesEffect, killsTool);
            using var http = new HttpClient(interruption, disposeHandler: false);
            MemoryStream? written = null;

            var failure = await Record.ExceptionAsync(
                () => BackUpAsync(node.ClientOf(http), path, prefix, file => written = interruption.Wrap(file), interruption.Killed));

            AssertFailedOnlyByInterruption(failure, interruption);
            if (failure is not null)
            {
                Assert.Equal(previous, await File.ReadAllBytesAsync(path));
                await Assert.ThrowsAsync<BackupFileException>(() => ReadFileAsync(written!.ToArray()));

                // A killed process does not delete its partial file.
                await File.WriteAllBytesAsync(path + ReplacementFile.PartialSuffix, written!.ToArray());
                await BackUpAsync(node.Client, path, prefix, file => file, CancellationToken.None);
            }

            Assert.Equal([path], Directory.GetFiles(folder.Path));
            Assert.Equal(entries.Select(TextOf), await ReadFileAsync(await File.ReadAllBytesAsync(path)));
            wasInterrupted = interruption.HasHappened;
        }

        Assert.True(step > 6, $"Three pages and several writes were expected, but step {step} was never reached.");
    }

    /// <summary>Returns a value that compresses badly, so that the compressor writes to the file before the backup ends.</summary>
    private static EntryValue Noise(int seed) => Value($"\"{new Random(seed).GetHexString(24_000)}\"");

    private static void AssertFailedOnlyByInterruption(Exception? failure, Interruption interruption) => Assert.True(
        failure is null || (interruption.HasHappened && failure is OperationCanceledException or IOException or DaprDynamoException),
        failure?.ToString());

    /// <summary>Backs up to a file in the same way as the tool.</summary>
    private static async Task BackUpAsync(
        DaprDynamoClient client, string path, string prefix, Func<Stream, Stream> wrap, CancellationToken cancellationToken)
    {
        var options = new SourceOptions
        {
            Prefix = prefix,
            Scope = ReadScope.AllReplicas,
            MaxKeysPerSecond = KeysPerSecond,
            Time = new SkippingClock(),
        };
        await using var file = ReplacementFile.Create(path);

        // The skipping clock does not wait for the nodes' budget of pauses, which so many backups can use up.
        await new BackupJob(client, options) { AcceptsInconsistency = true }.RunAsync(wrap(file.Stream), cancellationToken);
        await file.CommitAsync();
    }

    public sealed class OneNode : IAsyncLifetime
    {
        private TestNode _node = null!;

        internal DaprDynamoClient Client => ClientOf(_node.Http);

        internal Uri Address => _node.Address;

        public async ValueTask InitializeAsync()
        {
            _node = await TestNode.StartAsync();

            // Wait until the node knows the cluster time, because a write with an expiry would otherwise need extra requests.
            await Poll.UntilAsync(
                () => _node.Host.Services.GetRequiredService<RunningNode>().Node.ClusterTimeMs is not null, () => _node.Output(20));
        }

        public async ValueTask DisposeAsync() => await _node.DisposeAsync();

        internal DaprDynamoClient ClientOf(HttpClient http) => BackupRestoreTests.Clusters.ClientOf(http, _node.Address);
    }
}
