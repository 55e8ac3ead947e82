using System.Text;
using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Following;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Followers;

/// <summary>A cluster as one list of changes, in which a position is an index. The engine's own logs are in <c>Backups</c>.</summary>
internal sealed class ModelCluster(Random random)
{
    private const string DownReason = "A node does not respond.";

    private readonly List<Entry> _log = [];
    private int _crashCount;

    internal bool IsNodeDown { get; set; }

    internal IEnumerable<Entry> State =>
        LastOfEach(_log).Where(static entry => entry.Values.Count > 0).OrderBy(static entry => entry.Key, StringComparer.Ordinal);

    private string Position => $"{_crashCount} {_log.Count}";

    internal void Write() =>
        _log.Add(new($"k{random.Next(30)}", random.Chance(0.2) ? [] : [new(new RawJson(Encoding.ASCII.GetBytes($"{_log.Count}")))]));

    /// <summary>Invalidates all positions.</summary>
    internal void Crash() => _crashCount++;

    /// <param name="clock">The clock of the connecting process.</param>
    internal IFollowedCluster Connect(TimeProvider clock, bool startsChains = true) => new Connection(this, clock, startsChains);

    private static IEnumerable<Entry> LastOfEach(IEnumerable<Entry> changes) => changes.Reverse().DistinctBy(static entry => entry.Key);

    private BackupChangesResponse ReadRound(string from, DateTimeOffset? pauseAt)
    {
        var numbers = Array.ConvertAll(from.Split(' '), static text => int.Parse(text, provider: null));
        if (IsNodeDown || numbers[0] != _crashCount)
        {
            return new() { Keys = [], Obstacle = IsNodeDown ? DownReason : "A node has crashed.", IsObstaclePermanent = !IsNodeDown };
        }

        var keys = LastOfEach(_log.Skip(numbers[1]))
            .Select(static entry => new KeyEntryResponse { Key = entry.Key, Value = [.. entry.Values.Select(static each => each.Json)] });
        return new() { Keys = [.. keys], Position = Position, IsCaughtUp = true, ConsistentAt = pauseAt };
    }

    private sealed class Connection(ModelCluster cluster, TimeProvider clock, bool startsChains) : IFollowedCluster
    {
        private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(5);

        public string ClusterId => "model";

        public ChainSource Changes =>
            new(SendAsync, static _ => Task.FromResult<string?>(null), static () => new(() => new MemoryStream()));

        private DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds(clock.GetUtcNow().ToUnixTimeMilliseconds());

        public async Task<BackupInfo> BackUpAsync(
            bool isScheduled, Func<BackupOrigin, Task<Stream>> openOutput, CancellationToken cancellationToken)
        {
            var startedAt = Now;
            await Task.Delay(Latency * 100, clock, cancellationToken);
            List<Entry> state = cluster.IsNodeDown ? throw new DegradedClusterException(DownReason) : [.. cluster.State];
            var origin = new BackupOrigin(startedAt, Prefix: "", ClusterId)
            {
                ConsistentAt = Now,
                Position = startsChains ? cluster.Position : null,
            };
            return await BackupFileWriter.WriteAllAsync(await openOutput(origin), origin, state, cancellationToken);
        }

        private async Task<BackupChangesResponse> SendAsync(string from, string upTo, bool mayPause, CancellationToken cancellationToken)
        {
            await Task.Delay(Latency, clock, cancellationToken);
            return cluster.ReadRound(from, mayPause ? Now : null);
        }
    }
}
