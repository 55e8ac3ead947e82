using System.Globalization;
using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.CrashWriter;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>
/// Tracks the writes that the crash writer (a child process that writes until it is killed) reported as durable, and verifies that a store
/// contains them.
/// </summary>
internal sealed class AcknowledgedWrites
{
    private readonly Dictionary<(bool IsHint, Key Key), ulong> _counters;
    private ulong _generation;

    public AcknowledgedWrites() => _counters = [];

    private AcknowledgedWrites(AcknowledgedWrites other)
    {
        _counters = new(other._counters);
        _generation = other._generation;
    }

    public int KeyCount => _counters.Count;

    public AcknowledgedWrites Copy() => new(this);

    /// <summary>Parses one line of the crash writer process's output, and records the acknowledged write that it reports.</summary>
    public void Add(string line)
    {
        var parts = line.Split(' ');
        var name = (parts[0] == "hint", Key.FromText(parts[1]));
        var counter = ulong.Parse(parts[2], CultureInfo.InvariantCulture);
        // Keep the highest counter, because concurrent writers may print their lines out of order.
        _counters[name] = Math.Max(counter, _counters.GetValueOrDefault(name));
    }

    /// <summary>
    /// Opens the store and asserts that it has every acknowledged write. Any later write that it has counts as acknowledged from now on.
    /// </summary>
    public async Task CheckAsync(string folder)
    {
        var none = CancellationToken.None;
        await using var store = await SqliteRecordStore.OpenAsync(
            new SqliteStoreOptions { Folder = folder, ReadConnections = 1 },
            CrashRecords.Space,
            TimeProvider.System,
            NullLogger.Instance,
            none);
        Assert.True(_generation == 0 || _generation == store.StorageGeneration, "The generation changed.");
        _generation = store.StorageGeneration;
        await Poll.UntilAsync(() => store.RebuildStatus is null, () => store.RebuildStatus!);
        var records = new List<ListedKey>();
        for (var partition = 0; partition < CrashRecords.Space.Count; partition++)
        {
            var tree = new MutableHashTree();
            var digests = new List<KeyDigest>();
            foreach (var (key, record) in await store.ReadPageAsync(partition, null, int.MaxValue, none))
            {
                Check((false, key), record);
                records.Add(ListedKey.Of(key, record.Versions, record.ChangedAtMs));
                digests.Add(new(key, RecordDigest.Of(key, record.Versions)));
                tree.ApplyRecordChange(key, before: 0, digests[^1].Digest);
            }

            Assert.Equal(digests, await store.Index.ReadDigestsAsync(partition, leaves: ulong.MaxValue, null, int.MaxValue, none));
            Assert.Equal(tree.Snapshot.Root, store.Index.SummaryOf(partition)?.Tree.Root);
        }

        var listed = await store.ScanKeysAsync(new([.. Enumerable.Range(0, CrashRecords.Space.Count)], default, int.MaxValue), none);
        Assert.Equal(records.OrderBy(record => record.Key), listed.Keys);

        var hints = await store.ReadHintsAsync(CrashRecords.HintOwner, 0, int.MaxValue, none);
        foreach (var hint in hints)
        {
            Check((true, hint.Key), hint.Record);
        }

        // Compare the number of tracked keys with the number of stored records and hints. Check() has added every stored one to _counters,
        // so equal counts mean that no acknowledged write is missing.
        Assert.Equal(_counters.Count, records.Count + hints.Count);
        var statistics = await store.ReadStatisticsAsync(none);
        Assert.Equal((records.Count, hints.Count), (statistics.LiveKeys, statistics.Hints));
    }

    // Checks that a stored record is at least as new as its last acknowledged write. If the record holds a newer write that was never
    // acknowledged, that write is treated as acknowledged from now on, because a write that has been read must never be lost.
    private void Check((bool IsHint, Key Key) name, StoredRecord record)
    {
        var counter = record.Versions.Context.HighestCounterOf(CrashRecords.ActorOf(_generation));
        var acknowledged = _counters.GetValueOrDefault(name);
        Assert.True(counter >= acknowledged, $"{name} was acknowledged up to {acknowledged} and is back at {counter}.");
        Assert.Equal(CrashRecords.ValueOf(name.Key, counter), Encoding.UTF8.GetString(Assert.Single(record.Versions.Siblings).Value.Span));
        Assert.Equal((long)counter, record.ChangedAtMs);
        _counters[name] = counter;
    }
}
