using System.Net;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Consistency;

/// <summary>Sends the rounds of a <see cref="ChangeFollower"/> over HTTP.</summary>
internal sealed class BackupRounds(DaprDynamoClient client, string prefix)
{
    /// <inheritdoc cref="BackupRoundSender"/>
    internal async Task<BackupChangesResponse> SendAsync(string from, string upTo, bool mayPause, CancellationToken cancellationToken)
    {
        try
        {
            return await client.ReadBackupChangesAsync(prefix, from, upTo, mayPause, cancellationToken);
        }
        catch (DaprDynamoException failure)
        {
            return RetryWindow.IsTransient(failure, hasReachedCluster: true)
                ? new() { Keys = [], Obstacle = failure.Message }
                : new() { Keys = [], Obstacle = DescribePermanent(failure), IsObstaclePermanent = true };
        }
    }

    private static string DescribePermanent(DaprDynamoException failure) => failure.Status switch
    {
        HttpStatusCode.Forbidden => "The caller may not pause writes. That needs the right to write all keys of the backup.",
        _ => failure.Message,
    };
}
