using System.Collections.Immutable;
using System.Globalization;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Backups;

/// <summary>
/// Runs the backups, and checks that each one that calls itself consistent is the state of a moment within its last round. The keys of the
/// <see cref="SequentialWriter"/> narrow that moment down. The backup must then pass as an atomic read of the transactions' keys in it.
/// </summary>
internal sealed class BackupsAreConsistent(Simulator simulator, SimulatedCluster cluster, RunOptions options, SeedStreams streams)
{
    private readonly string _prefix = options.Backups!.Prefix;

    private readonly SimulatedBackupTool _tool =
        new(simulator, new("backup", simulator, cluster, streams.Open("backup tool")), options.Backups, streams.Open("chains"));

    internal SequentialWriter Writer { get; } =
        new(simulator, new("steps", simulator, cluster, streams.Open("line of steps")), options, streams.Open("steps"));

    internal IReadOnlyList<TakenBackup> Backups => _tool.Backups;

    /// <inheritdoc cref="IMonitor.Excuse"/>
    internal string? Excuse => Backups.Any(static backup => backup.NotConsistentReason is null) ? null : "no consistent backup";

    internal void Start()
    {
        _tool.Start();
        if (_prefix.Length == 0)
        {
            Writer.Start();
        }
    }

    internal void Stop()
    {
        _tool.Stop();
        Writer.Stop();
    }

    /// <param name="run">Transactions that have passed their own checkers.</param>
    /// <param name="keys">The transactions' keys.</param>
    internal IEnumerable<string> Check(TransactionRunLog run, IReadOnlyList<Key> keys) =>
        from backup in Backups
        where backup.NotConsistentReason is null
        from violation in Check(backup, run, [.. keys.Where(key => key.ToString().StartsWith(_prefix, StringComparison.Ordinal))])
        select string.Create(
            CultureInfo.InvariantCulture, $"{nameof(BackupsAreConsistent)}: the backup of {backup.EndedAt.TotalSeconds:F3} s: {violation}");

    private static DottedVersionVectorSet RecordOf(Key key, Entry? entry, TransactionRunLog run)
    {
        var siblings = (entry?.Values ?? []).Select(value => new Sibling(DotOf(Account.Decode(value.Json.Utf8)), value.Json.Utf8)).ToList();
        return DottedVersionVectorSet.FromParts(siblings.Aggregate(VersionVector.Empty, (all, one) => all.With(one.Dot)), [.. siblings]);

        Dot DotOf(Account account) => run.StoredByWriter[account.Writers[^1]].First(value => value.Key == key).Dot;
    }

    private IEnumerable<string> Check(TakenBackup backup, TransactionRunLog run, List<Key> keys)
    {
        if (Writer.FindMoments(backup) is not var (from, until))
        {
            var steps = backup.Entries.Where(static entry => SequentialWriter.IsOwnKey(Key.FromText(entry.Key)));
            return [$"the single writes never left {string.Join(", ", steps.Select(static step => $"{step.Key} = {step.Values[0]}"))}."];
        }

        var saved = backup.Entries.ToDictionary(static entry => Key.FromText(entry.Key));
        var records = keys.ToImmutableDictionary(key => key, key => RecordOf(key, saved.GetValueOrDefault(key), run));

        // Unlike a read's keys, those of a backup expire at one moment.
        if (Account.GroupKeys.Select(saved.ContainsKey).Distinct().Count() > 1)
        {
            return ["it has only some keys of the group."];
        }

        var gets = keys.Select(static key => new TransactionOperation(key, TransactionVerb.Get, Condition.None));
        var read = new TransactionEntry(run.History.Count + 1, new([.. gets]), from) { CompletedAt = until };
        read.Responses.Add(new TransactionResult(new(OperationStatus.Found, "backup", OperationEffect.None)) { Records = records });
        var withRead = run with { History = [.. run.History, read] };
        return TransactionsAreAtomic.CheckRead(withRead, read).Concat(TransactionsAreSerializable.Check(withRead));
    }
}
