using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage.Log;

/// <summary>Simulates a power cut at every step of every write to the log, then recovers a store from each resulting folder.</summary>
[Trait("Tier", "CI")]
public sealed class PowerCutTests
{
    private const int Changes = 30;
    private const string Deleted = "";
    private static readonly CancellationToken None = CancellationToken.None;
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 12).Select(i => Key($"k{i}"))];

    private readonly List<CrashSnapshot> _snapshots = [];

    // For each key, the last acknowledged value and register. The value is Deleted for a tombstone, and null if there is no record.
    private Dictionary<Key, (string? Value, string? Register)> _acknowledged = [];
    private (Key? Key, (string? Value, string? Register) State) _inFlight;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Acknowledged_changes_survive_a_power_cut(int seed)
    {
        var random = new Random(seed);
        using var folder = new StoreFolder();
        await ChangeAsync(folder, random);
        // Continue on a folder that one of the simulated power cuts left behind, so that a recovered store also suffers power cuts.
        var survivor = _snapshots[random.Next(_snapshots.Count)];
        _snapshots.Remove(survivor);
        _acknowledged = survivor.Acknowledged;
        _inFlight = survivor.InFlight;
        await ChangeAsync(survivor.Folder, random);
        survivor.Folder.Dispose();

        Assert.InRange(_snapshots.Count, 4 * Changes, 12 * Changes);
        foreach (var snapshot in _snapshots)
        {
            using (snapshot.Folder)
            {
                await using var store = Open(snapshot.Folder);
                await AssertRecoveredAsync(store, snapshot);
            }
        }
    }

    private static SqliteRecordStore Open(StoreFolder folder, PowerCutSimulator? simulator = null) => SqliteStoreFactory.Open(
        new SqliteStoreOptions { Folder = folder.FullPath, ReadConnections = 1, MaxLogSizeBytes = 4 * 1024 },
        OnePartition, TimeProvider.System, NullLogger.Instance, simulator is null ? null : simulator.Open);

    private static async Task<Dictionary<Key, (string? Value, string? Register)>> ReadAsync(SqliteRecordStore store)
    {
        var records = (await store.ReadPageAsync(0, null, 100, None)).ToDictionary(pair => pair.Key, pair => Value(pair.Value));
        var registers = (await store.ReadRegistersAsync(0, null, 100, None)).ToDictionary(pair => pair.Key, pair => Text(pair.Value));
        return Keys.ToDictionary(key => key, key => (records.GetValueOrDefault(key), registers.GetValueOrDefault(key)));
    }

    private static async Task AssertRecoveredAsync(SqliteRecordStore store, CrashSnapshot snapshot)
    {
        var found = await ReadAsync(store);
        var expected = new Dictionary<Key, (string? Value, string? Register)>(snapshot.Acknowledged);
        // The change that was in flight may be present or absent, but it must be atomic.
        if (snapshot.InFlight.Key is { } key && found[key] == snapshot.InFlight.State)
        {
            expected[key] = snapshot.InFlight.State;
        }

        Assert.Equal(expected, found);
        await store.AssertIndexIsRightAsync(OnePartition);
        var statistics = await store.ReadStatisticsAsync(None);
        Assert.Equal(
            (found.Values.Count(state => state.Value is not (null or Deleted)), found.Values.Count(state => state.Value is Deleted)),
            (statistics.LiveKeys, statistics.Tombstones));
    }

    private async Task ChangeAsync(StoreFolder folder, Random random)
    {
        await using var store =
            Open(folder, new PowerCutSimulator(folder, snapshot => _snapshots.Add(new(snapshot, new(_acknowledged), _inFlight))));
        _acknowledged = await ReadAsync(store);
        _inFlight = default;
        for (var i = 0; i < Changes; i++)
        {
            var key = Keys[random.Next(Keys.Length)];
            var (value, register) = _acknowledged[key];
            var kind = random.Next(4);
            var changesRecord = kind != 0;
            var changesRegister = kind <= 1;
            if (changesRecord)
            {
                value = random.Next(5) switch { 0 => null, 1 => Deleted, _ => $"{i}{new string('.', random.Next(300))}" };
            }

            if (changesRegister)
            {
                register = random.Next(4) == 0 ? null : $"promise {i}";
            }

            _inFlight = (key, (value, register));
            if (!changesRegister)
            {
                await store.ChangeAsync(key, Changed, None);
            }
            else
            {
                await store.ChangeRegisterAsync(
                    key,
                    held => new(changesRecord ? Changed(held.Record) : held.Record, register is null ? null : Register(register)),
                    None);
            }

            _acknowledged[key] = (value, register);

            StoredRecord? Changed(StoredRecord? current) =>
                value switch { null => null, Deleted => Tombstone(), _ => Write(value)(current) };
        }

        _inFlight = default;
    }

    private sealed record CrashSnapshot(
        StoreFolder Folder,
        Dictionary<Key, (string? Value, string? Register)> Acknowledged,
        (Key? Key, (string? Value, string? Register) State) InFlight);
}
