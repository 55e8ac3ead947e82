using System.Globalization;
using DaprDynamo.Backup;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Http;
using DaprDynamo.Portal.Keys;

namespace DaprDynamo.Portal.Transfers;

/// <summary>
/// Streams an export or a backup from the cluster to the browser. Anyone who may view keys may download them. Every
/// download is audited before its first byte is sent, so that not even a crash of the portal hides it.
/// </summary>
internal sealed class DownloadEndpoint(
    DownloadRegistry downloads,
    PortalKeys keys,
    MatchReader matches,
    UploadStore uploads,
    AuditLog audit,
    SignInRegistry signIns,
    IHostApplicationLifetime lifetime,
    TimeProvider time)
{
    internal const string Path = "downloads";

    private const string AuditMarker = "download";

    // A backup's temporary files must not fill the disk of the audit log. A larger one could not be uploaded again either.
    private const long MaxTemporarySizeBytes = 2L * UploadStore.MaxFileSizeMiB * 1024 * 1024;

    // The time for which a download waits for the cluster. Reverse proxies commonly abandon a silent response after a minute.
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(20);

    internal void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet($"/{Path}/{{id}}", SendAsync).RequireAuthorization(Policies.ViewPolicy).ExcludeFromDescription().DisableHttpMetrics();

    private static string DescribeAction(DownloadRequest request)
    {
        var selection = request.Prefix.Length == 0 ? "all keys" : $"keys with prefix {AuditLog.TruncateKey(request.Prefix)}";
        var condition = request.Matches is null ? "" : " that match a filter";
        return request.Format is { } format ? $"export {selection}{condition} as {format.ToExtension()}" : $"back up {selection}";
    }

    private async Task SendAsync(HttpContext context, string id)
    {
        if (downloads.Claim(id) is not { } download)
        {
            await new Problem(404, ProblemTypes.NoSuchPath, "This link has expired. Start the download again in the portal.")
                .WriteAsync(context);
            return;
        }

        var started = await audit.BeginAsync(context.User, DescribeAction(download.Request), AuditMarker);
        var outcome = new TransferOutcome("The download has failed. See the portal's log.", "incomplete");
        try
        {
            outcome = await WriteFileAsync(context, download);
        }
        finally
        {
            await audit.EndAsync(started, outcome.AuditText);
            download.Complete(outcome);
        }

        if (outcome.Error is null)
        {
            return;
        }

        if (context.Response.HasStarted)
        {
            // Break the connection, so that the browser does not keep a part of the file as if it were complete.
            context.Abort();
            return;
        }

        context.Response.Clear();
        await new Problem(503, ProblemTypes.Unreachable, outcome.Error).WriteAsync(context);
    }

    private async Task<TransferOutcome> WriteFileAsync(HttpContext context, Download download)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(
            context.RequestAborted, lifetime.ApplicationStopping, signIns.GetSignInCancellationToken(context.User));
        var writing = WriteContentAsync(context.Response, download, stop.Token);
        await Task.WhenAny(writing, download.StopRequest);
        await stop.CancelAsync();
        try
        {
            return await writing;
        }
        catch (Exception failure) when (TransferOutcome.DescribeFailure(failure) is { } message)
        {
            return new TransferOutcome(message, "incomplete");
        }
    }

    private EntrySource CreateSource(DownloadRequest request, SourceOptions options) => request.Matches is not { } query
        ? new(keys.Client, options)
        : new(keys.Client, options)
        {
            ListPageAsync = async (_, after, _, _, token) => (await matches.ReadAsync(query, after, token)).Narrow(query),
        };

    private async Task<TransferOutcome> WriteContentAsync(HttpResponse response, Download download, CancellationToken cancellationToken)
    {
        var request = download.Request;
        var date = time.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
        var name = request.Format is null ? $"backup-{date}.jsonl.gz" : $"export-{date}.{request.Format.Value.ToExtension()}";
        response.ContentType = "application/octet-stream";
        response.Headers.ContentDisposition = $"attachment; filename=daprdynamo-{name}";
        var options = new SourceOptions
        {
            Prefix = request.Prefix,
            RetryTimeout = RetryTimeout,
            OnRetry = reason => download.Status = $"Waiting. {reason}",
            Time = time,
        };
        if (request.Format is { } format)
        {
            var entries = CreateSource(request, options).ReadAsync(cancellationToken);
            var export = await ExportWriter.WriteAsync(entries, response.Body, format, request.Columns, Report, cancellationToken);
            return new TransferOutcome(null, CountText.OfKeys(export.KeyCount))
            {
                Warnings = [.. export.DescribeOversizedKeys(AuditLog.TruncateKey)],
            };
        }

        var scope = request.AcceptsDegradedCluster ? ReadScope.ReachableReplicas : ReadScope.AllReplicas;
        var job = new BackupJob(keys.Client, options with { Scope = scope })
        {
            OutputFolder = uploads.Directory,
            MaxTemporarySizeBytes = MaxTemporarySizeBytes,
            OnProgress = keyCount => download.Status = $"{CountText.OfKeys(keyCount)} read",
            AcceptsInconsistency = request.AcceptsInconsistency,
        };
        var backup = await job.RunAsync(response.Body, cancellationToken);
        string[] inconsistency = backup.NotConsistentReason is { } reason ? [$"The backup is not consistent. {reason}"] : [];
        var mark = backup.Warnings.Count > 0 ? ", marked as degraded" : "";
        return new TransferOutcome(null, CountText.OfKeys(backup.KeyCount) + mark)
        {
            Warnings = [.. backup.Warnings, .. inconsistency, .. backup.DescribeOversizedKeys(AuditLog.TruncateKey)],
        };

        void Report(long keyCount) => download.Status = $"{CountText.OfKeys(keyCount)} sent";
    }
}
