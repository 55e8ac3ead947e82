using System.Security.Claims;
using DaprDynamo.Backup;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Text;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Keys;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Components.Authorization;

namespace DaprDynamo.Portal.Transfers;

/// <summary>
/// Writes a checked file to the cluster on behalf of a page's user. It checks the user's permission, stops when the sign-in ends, and
/// audits both the start and the outcome, so that not even a crash of the portal hides an import.
/// </summary>
internal sealed class AuditedImporter(
    PortalKeys keys,
    AuditLog audit,
    AuthenticationStateProvider users,
    IAuthorizationService access,
    SignInRegistry signIns,
    IHostApplicationLifetime lifetime)
{
    private const string AuditMarker = "import";
    private const string ReadOnlyMessage = "You have read-only access.";

    /// <summary>Throws unless the user may change keys.</summary>
    /// <exception cref="DaprDynamoException">The user has read-only access.</exception>
    internal async Task RequireWriteAccessAsync()
    {
        if (!await CanWriteAsync(await GetUserAsync()))
        {
            throw new DaprDynamoException(ReadOnlyMessage);
        }
    }

    /// <summary>Writes the valid entries of a file. A dry run changes nothing, so it is not audited.</summary>
    /// <param name="keepsExisting">See <see cref="RestoreJob.KeepsExisting"/>. It concerns only a backup.</param>
    /// <returns>The outcome, also after a failure or a cancellation.</returns>
    internal async Task<TransferOutcome> WriteAsync(
        ImportPlan plan, WriteOptions options, bool keepsExisting, CancellationToken cancellationToken)
    {
        var user = await GetUserAsync();
        var action = options.Overwrites ? $"{plan.Action}, replacing existing keys" : plan.Action;
        if (!await CanWriteAsync(user))
        {
            await audit.WriteAsync(user, action, ReadOnlyMessage);
            return new TransferOutcome(ReadOnlyMessage, "nothing written");
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(
            cancellationToken, lifetime.ApplicationStopping, signIns.GetSignInCancellationToken(user));
        if (options.IsDryRun)
        {
            return await TransferAsync(plan, options, keepsExisting, stop.Token);
        }

        var started = await audit.BeginAsync(user, action, AuditMarker);
        TransferOutcome? outcome = null;
        try
        {
            outcome = await TransferAsync(plan, options, keepsExisting, stop.Token);
            return outcome;
        }
        finally
        {
            await audit.EndAsync(started, outcome?.AuditText ?? "failed");
        }
    }

    private static string Summarize(WriteReport report, long invalidCount, bool isDryRun)
    {
        (long Count, string Text)[] others =
        [
            (report.Replaced, "of them replacing an existing key"),
            (report.Unchanged, "already equal to the backup"),
            (report.Existing, "left unchanged because the key exists"),
            (report.Expired, "expired"),
            (report.Rejected, "rejected by the cluster"),
            (invalidCount, "skipped as invalid"),
        ];
        var written = $"{CountText.OfKeys(report.Written)} {(isDryRun ? "would be written" : "written")}";
        return string.Join(", ", others.Where(part => part.Count > 0).Select(part => $"{part.Count:N0} {part.Text}").Prepend(written));
    }

    private async Task<TransferOutcome> TransferAsync(
        ImportPlan plan, WriteOptions options, bool keepsExisting, CancellationToken cancellationToken)
    {
        var report = new WriteReport();
        var observed = options with
        {
            OnProgress = totals =>
            {
                report = totals;
                options.OnProgress?.Invoke(totals);
            },
        };
        string? error = null;
        try
        {
            report = await Task.Run(() => WriteEntriesAsync(plan, observed, keepsExisting, cancellationToken), cancellationToken);
        }
        catch (MixedStateException mixed)
        {
            return new($"{mixed.Describe(AuditLog.TruncateKey)} Choose to keep or to replace existing keys.", "nothing written");
        }
        catch (Exception failure) when (TransferOutcome.DescribeFailure(failure) is { } message)
        {
            error = message;
        }

        // Requests that were in flight during a failure may have written further keys.
        var summary = Summarize(report, plan.Check.InvalidCount, options.IsDryRun);
        var rejections = report.Rejections.Select(rejected => $"{AuditLog.TruncateKey(rejected.Key)}: {rejected.Reason}");
        return new TransferOutcome(error, error is null ? summary : $"at least {summary}")
        {
            Warnings = [.. rejections.Prepend(report.DescribeLocks(AuditLog.TruncateKey)).OfType<string>()],
        };
    }

    private async Task<WriteReport> WriteEntriesAsync(
        ImportPlan plan, WriteOptions options, bool keepsExisting, CancellationToken cancellationToken)
    {
        if (plan.Restored is not var (content, filter))
        {
            return await new EntryWriter(keys.Client, options).WriteAsync(plan.ReadEntries(cancellationToken), cancellationToken);
        }

        content.Position = 0;
        var job = new RestoreJob(keys.Client, options with { IsLock = KeyOwners.IsLock })
        {
            Filter = filter,
            KeepsExisting = keepsExisting,
        };
        return (await job.RunAsync(content, cancellationToken)).Report;
    }

    private async Task<ClaimsPrincipal> GetUserAsync() => (await users.GetAuthenticationStateAsync()).User;

    private async Task<bool> CanWriteAsync(ClaimsPrincipal user) => (await access.AuthorizeAsync(user, Policies.ModifyPolicy)).Succeeded;
}
