using System.Collections.Immutable;
using System.Text;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Backups;

/// <summary>
/// Sends single linearizable puts, deletes and renewals one after another, as an actor does. Their order is therefore known, and so is each
/// state that its keys go through. After an unknown outcome, it leaves that key alone, which from then on may have either of two values.
/// </summary>
internal sealed class SequentialWriter(Simulator simulator, RemoteClient client, RunOptions run, Random random)
{
    private const int ActiveKeyCount = 6;
    private const int MaxWrites = 300;
    private const long YearMs = 365L * 24 * 60 * 60 * 1000;

    private readonly List<Key> _keys = [];
    private readonly List<Key> _activeKeys = [];
    private readonly List<(Key Key, TimeSpan At)> _deletes = [];
    private readonly List<State> _states = [new(ImmutableDictionary<Key, ImmutableArray<KeyValue?>>.Empty, TimeSpan.Zero)];

    internal IReadOnlyList<Key> Keys => _keys;

    internal IReadOnlyList<(Key Key, TimeSpan At)> Deletes => _deletes;

    internal static bool IsOwnKey(Key key) => key.Utf8.Span.StartsWith("step-"u8);

    internal void Start() => client.Start(async () =>
    {
        for (var number = 1; number <= MaxWrites; number++)
        {
            await client.DelayAsync(run.Transactions!.ThinkTimeMean / 4);
            await WriteAsync(number);
        }
    });

    internal void Stop() => client.Kill();

    /// <summary>Returns the first and the last moment within a backup's last round at which the keys can have had its values.</summary>
    /// <returns>Null if there is none.</returns>
    internal (TimeSpan From, TimeSpan Until)? FindMoments(TakenBackup backup)
    {
        var saved = backup.Entries.ToLookup(static entry => Key.FromText(entry.Key), static entry => entry.Values);
        var matches = _states.FindAll(state => state.From <= backup.EndedAt && state.Until >= backup.LastRoundAt
            && _keys.TrueForAll(key => state.CandidatesOf(key).Contains(KeyValue.Of(saved[key].SingleOrDefault()))));
        return matches.Count == 0
            ? null
            : (new[] { matches[0].From, backup.LastRoundAt }.Max(), new[] { matches[^1].Until, backup.EndedAt }.Min());
    }

    private async Task WriteAsync(int number)
    {
        while (_activeKeys.Count < ActiveKeyCount)
        {
            _keys.Add(Key.FromText($"step-{_keys.Count + 1}"));
            _activeKeys.Add(_keys[^1]);
        }

        var key = random.Pick(_activeKeys);
        var previous = _states[^1];
        var before = previous.CandidatesOf(key).Single();
        var (operation, after) = PickOperation(key, before, number);
        if (after is null)
        {
            _deletes.Add((key, simulator.Now));
        }

        var next = new State(previous.Values.SetItem(key, [before, after]), simulator.Now);
        _states.Add(next);
        var result = await client.CallAsync<OperationResult>(
            async (node, deadline) => await node.Keys.ExecuteAsync(operation, deadline, CancellationToken.None));
        client.Trace($"'{key}' is changed to {after?.ToString() ?? "no value"}: {result?.Status}");
        previous.Until = simulator.Now;
        if (result is { IsFinal: true } or { Effect: OperationEffect.None })
        {
            next.Values = previous.Values.SetItem(key, [result.IsFinal ? after : before]);
            return;
        }

        _activeKeys.Remove(key);
    }

    private (KeyOperation Operation, KeyValue? After) PickOperation(Key key, KeyValue? before, int number)
    {
        var expiresAtMs = run.Clients.Expiry is null ? 0 : SimulatedClock.UnixMsAt(TimeSpan.Zero) + YearMs + number;

        // The other checkers take a bare number for that of an operation in their history.
        var json = $"[{number}]";
        var put = WriteKey.Linearizable(key, quorum: null, Encoding.UTF8.GetBytes(json), Condition.None);
        return random.NextDouble() switch
        {
            < 0.25 when before is not null => (put with { Value = null }, null),
            < 0.55 when before is { ExpiresAtMs: not 0 } => (
                new ReadKey(key, Quorum: null) { IsLinearizable = true, ExtendExpiryToMs = expiresAtMs },
                before with { ExpiresAtMs = expiresAtMs }),
            _ => (put with { ExpiresAtMs = expiresAtMs }, new KeyValue(json, expiresAtMs)),
        };
    }

    private sealed record KeyValue(string Json, long ExpiresAtMs)
    {
        internal static KeyValue? Of(IReadOnlyList<EntryValue>? values) => values is null
            ? null
            : new(string.Join('+', values.Select(static value => value.Json)), values[0].ExpiresAt?.ToUnixTimeMilliseconds() ?? 0);
    }

    /// <summary>The values that the keys may have after a write. They can exist from its request until the next one's response.</summary>
    private sealed class State(ImmutableDictionary<Key, ImmutableArray<KeyValue?>> values, TimeSpan from)
    {
        internal ImmutableDictionary<Key, ImmutableArray<KeyValue?>> Values { get; set; } = values;

        internal TimeSpan From => from;

        internal TimeSpan Until { get; set; } = TimeSpan.MaxValue;

        internal ImmutableArray<KeyValue?> CandidatesOf(Key key) => Values.GetValueOrDefault(key, [null]);
    }
}
