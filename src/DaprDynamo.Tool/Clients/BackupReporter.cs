using System.Diagnostics;
using System.Net;
using DaprDynamo.Backup.Files;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Tool.Clients;

/// <summary>Tells a node that a complete backup has been stored, for its metric and for the portal.</summary>
/// <param name="Addresses">The nodes to try, in order. The one that accepts the report tells the others.</param>
internal sealed record BackupReporter(HttpClient Http, IReadOnlyList<Uri> Addresses, string? ApiToken)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>The time after which the cluster expects a follower's next report; zero for no follower, and null for no change.</summary>
    internal TimeSpan? Interval { get; init; }

    /// <summary>Reports a complete backup of all keys. A failure fails no command, because the alert errs on the safe side.</summary>
    /// <param name="age">The time since the cluster had the backup's state.</param>
    /// <returns>Whether a node accepted the report, and a note for the user if an attempt failed.</returns>
    internal async Task<(bool IsReported, string? Note)> ReportIfCompleteAsync(
        BackupInfo backup, TimeSpan age, CancellationToken cancellationToken)
    {
        if (backup is not { Prefix: "", IsDegraded: false, OversizedKeys: [], ClusterId: { } clusterId })
        {
            return (false, null);
        }

        var failure = await ReportAsync(clusterId, age, cancellationToken);
        return failure is null ? (true, null) : (false, $"Note: the cluster's metric and portal will not show this backup. {failure}");
    }

    /// <param name="clusterId">The cluster of the backup. A node of another cluster rejects the report.</param>
    /// <param name="age">The time since the backup began.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <returns>Why the report failed, as a sentence; null if it succeeded.</returns>
    internal async Task<string?> ReportAsync(string clusterId, TimeSpan age, CancellationToken cancellationToken)
    {
        var startedAt = Stopwatch.GetTimestamp();
        string? firstFailure = null;
        foreach (var address in Addresses)
        {
            var failure = await SendAsync(address, clusterId, age + Stopwatch.GetElapsedTime(startedAt), cancellationToken);
            if (failure is null)
            {
                return null;
            }

            firstFailure ??= failure;
        }

        return firstFailure;
    }

    private async Task<string?> SendAsync(Uri address, string clusterId, TimeSpan age, CancellationToken cancellationToken)
    {
        var interval = Interval is { TotalSeconds: var seconds } ? $"&intervalSeconds={(int)Math.Ceiling(seconds)}" : "";
        var url = $"{address.AbsoluteUri.TrimEnd('/')}{KeyApi.BackupsPath}?ageSeconds={Math.Max(0, (int)age.TotalSeconds)}{interval}";
        using var request = new HttpRequestMessage(HttpMethod.Post, url);
        request.Headers.Authorization = string.IsNullOrEmpty(ApiToken) ? null : new("Bearer", ApiToken);
        request.Headers.Add(KeyApi.ClusterIdHeader, Uri.EscapeDataString(clusterId));
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Timeout);
        try
        {
            using var response = await Http.SendAsync(request, deadline.Token);
            return response.StatusCode switch
            {
                HttpStatusCode.NoContent => null,
                HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed => "That needs the address of a node, not of the portal.",
                var status => $"The server responded with {(int)status}.",
            };
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return $"{address} did not respond.";
        }
    }
}
