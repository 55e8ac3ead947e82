using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Following;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;

namespace DaprDynamo.Backup;

/// <summary>Connects a <see cref="BackupFollower"/> to one cluster, over HTTP.</summary>
internal sealed class FollowedCluster : IFollowedCluster
{
    private readonly DaprDynamoClient _client;
    private readonly FollowOptions _options;

    private FollowedCluster(DaprDynamoClient client, FollowOptions options, string clusterId)
    {
        _client = client;
        _options = options;
        ClusterId = clusterId;
        Changes = new(new BackupRounds(client, options.Source.Prefix).SendAsync, FindGapAsync, CreateSpool);
    }

    /// <summary>The cluster that was at the address at first. A backup fails if another has taken over.</summary>
    public string ClusterId { get; }

    public ChainSource Changes { get; }

    /// <summary>Finds the cluster, which may be degraded.</summary>
    /// <exception cref="DaprDynamoException">The cluster is unreachable, or the caller may not pause its writes.</exception>
    /// <exception cref="IOException">There is no temporary space, so every chain would end as soon as it has begun.</exception>
    internal static async Task<FollowedCluster> FindAsync(
        DaprDynamoClient client, FollowOptions options, CancellationToken cancellationToken)
    {
        CreateSpool().Dispose();
        var probe = new EntrySource(client, options.Source with { Scope = ReadScope.ReachableReplicas, MaxKeysPerSecond = 1 });
        await probe.ReadPagesAsync(cancellationToken).FirstAsync(cancellationToken);
        var cluster = new FollowedCluster(client, options, probe.ClusterId ?? "");
        await cluster.RequireRightToPauseAsync(cancellationToken);
        return cluster;
    }

    /// <exception cref="DaprDynamoException">The cluster rejects the token, or another one has taken over the address.</exception>
    public async Task<BackupInfo> BackUpAsync(
        bool isScheduled, Func<BackupOrigin, Task<Stream>> openOutput, CancellationToken cancellationToken)
    {
        await RequireRightToPauseAsync(cancellationToken);
        var job = new BackupJob(_client, isScheduled ? _options.Source : _options.Source with { Scope = ReadScope.AllReplicas })
        {
            OutputFolder = _options.OutputFolder,
            Chain = (ClusterId, _options.Interval),
            AcceptsInconsistency = isScheduled && _options.AcceptsInconsistency,
        };
        try
        {
            return await job.RunAsync(openOutput, cancellationToken);
        }
        catch (DaprDynamoException failure) when (IsTransient(failure))
        {
            throw new DegradedClusterException(failure.Message);
        }
    }

    private static EntrySpool CreateSpool() => new(static () => TemporaryFile.Create(Path.GetTempPath()));

    private static bool IsTransient(DaprDynamoException failure) => RetryWindow.IsTransient(failure, hasReachedCluster: true);

    /// <summary>Throws unless the caller may pause writes. Every full backup would fail without that.</summary>
    private async Task RequireRightToPauseAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _client.ReadBackupChangesAsync(_options.Source.Prefix, from: "", upTo: "", mayPause: false, cancellationToken);
        }
        catch (DaprDynamoException failure) when (IsTransient(failure))
        {
            // The backup itself waits for the cluster.
        }
    }

    /// <summary>Reads one key, as a backup begins. Lost records are no gap, because the chain still has their last values.</summary>
    private async Task<string?> FindGapAsync(CancellationToken cancellationToken)
    {
        var once = _options.Source with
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
