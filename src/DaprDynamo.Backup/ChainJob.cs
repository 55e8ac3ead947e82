using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;

namespace DaprDynamo.Backup;

/// <summary>Connects a <see cref="ChainRecorder"/> to one cluster.</summary>
public sealed class ChainJob
{
    private readonly DaprDynamoClient _client;
    private readonly SourceOptions _options;

    private ChainJob(DaprDynamoClient client, SourceOptions options, string clusterId)
    {
        _client = client;
        _options = options;
        ClusterId = clusterId;
    }

    /// <summary>The cluster that was at the address when the job was created.</summary>
    public string ClusterId { get; }

    /// <summary>Finds the cluster, which may be degraded.</summary>
    /// <param name="options">The prefix, the time for the last increment, and the receiver of obstacles.</param>
    /// <exception cref="DaprDynamoException">The cluster is unreachable or too old, or the caller may not pause its writes.</exception>
    public static async Task<ChainJob> CreateAsync(DaprDynamoClient client, SourceOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(options);
        var probe = new EntrySource(client, options with { Scope = ReadScope.ReachableReplicas, MaxKeysPerSecond = 1 });
        await probe.ReadPagesAsync(cancellationToken).FirstAsync(cancellationToken);
        var job = new ChainJob(client, options, probe.ClusterId ?? "");
        await job.RequireRightToPauseAsync(cancellationToken);
        return job;
    }

    /// <summary>Returns whether a later request may succeed without an operator's action.</summary>
    public static bool IsTransient(DaprDynamoException failure) => RetryWindow.IsTransient(failure, hasReachedCluster: true);

    /// <summary>Throws unless the caller may pause writes. Every full backup would fail without that.</summary>
    /// <exception cref="DaprDynamoException">The nodes have rejected the request permanently.</exception>
    public async Task RequireRightToPauseAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _client.ReadBackupChangesAsync(_options.Prefix, from: "", upTo: "", mayPause: false, cancellationToken);
        }
        catch (DaprDynamoException failure) when (IsTransient(failure))
        {
            // The backup itself waits for the cluster.
        }
    }

    /// <inheritdoc cref="ChainRecorder.RunAsync"/>
    public Task<string?> FollowAsync(
        IChainWriter chain, ChainStart start, CancellationToken stopping, CancellationToken cancellationToken)
    {
        var rounds = new BackupRounds(_client, _options.Prefix);
        var source = new ChainSource(rounds.SendAsync, FindGapAsync, static () => new(() => TemporaryFile.Create(Path.GetTempPath())));
        var recorder = new ChainRecorder(source, chain, _options) { Interval = start.Interval };
        return recorder.RunAsync(start.Moment, start.Position, stopping, cancellationToken);
    }

    /// <summary>Reads one key, as a backup begins. Lost records are no gap, because the chain still has their last values.</summary>
    private async Task<string?> FindGapAsync(CancellationToken cancellationToken)
    {
        var once = _options with
        {
            Scope = ReadScope.AllReplicas,
            MaxKeysPerSecond = 1,
            RetryTimeout = TimeSpan.Zero,
            IgnoresLostRecords = true,
        };
        try
        {
            await new EntrySource(_client, once).ReadPagesAsync(cancellationToken).FirstAsync(cancellationToken);
            return null;
        }
        catch (Exception failure) when (failure is DegradedClusterException or DaprDynamoException)
        {
            return failure.Message;
        }
    }
}

/// <summary>Where and how a chain continues.</summary>
/// <param name="Moment">The moment of its last file.</param>
/// <param name="Position">The log position of that file.</param>
/// <param name="Interval">The time between two increments.</param>
public readonly record struct ChainStart(DateTimeOffset Moment, string Position, TimeSpan Interval);
