using System.Globalization;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Audit;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Writes audit entries for callers that write keys, extend their expiry or list values through the proxy, or try to. Failed
/// authentications are recorded elsewhere, where the token is checked.
/// </summary>
internal sealed class ProxyAudit(AuditSummarizer writes, RenewalAudit renewals)
{
    private static readonly string[] PositionParameters = [KeyApi.AfterParameter, KeyApi.StartParameter, KeyApi.EndParameter];

    /// <summary>
    /// Audits a list with values, which can copy the whole store. As for an export, the entry is written before the first byte is sent, so
    /// that not even a crash of the portal hides it.
    /// </summary>
    internal void WriteBulkReadBeforeResponse(HttpContext context)
    {
        var isBackupRound = context.Request.Path == KeyApi.BackupChangesPath;
        if (!(IsBulkRead(context) || isBackupRound) || context.User.Identity?.Name is not { } who)
        {
            return;
        }

        // Count further pages as a separate kind of action, so that one long list does not crowd out the caller's other lists.
        var query = context.Request.Query;
        var isFirstPage = query[KeyApi.AfterParameter].ToString().Length == 0;
        var prefix = query[KeyApi.PrefixParameter].ToString();
        var keys = prefix.Length == 0 ? "all keys" : $"keys with prefix {AuditLog.TruncateKey(prefix)}";
        var (kind, what) = (isBackupRound, isFirstPage) switch
        {
            (true, _) when query[KeyApi.PauseParameter] == "true" => ("pause writes for a backup", $"pause writes to {keys} for a backup"),
            (true, _) => ("read changes for a backup", $"read changes of {keys} for a backup"),
            (_, true) => ("list values through the API", $"list values of {keys}"),
            _ => ("list further pages of values through the API", $"list further values of {keys}"),
        };
        var from = ClientOrigin.GetIpAddress(context.User);
        context.Response.OnStarting(() => writes.WriteAsync(who, from, kind, what, OutcomeOf(context, "done"), prefix));
    }

    internal async Task WriteAsync(HttpContext context)
    {
        var request = RequestDescription.Of(context.Request);
        if (request.Effect == RequestEffect.Read || !request.IsForKeyApi || context.User.Identity?.Name is not { } who)
        {
            return;
        }

        var from = ClientOrigin.GetIpAddress(context.User);
        if (request.IsBatch)
        {
            await WriteBatchAsync(context, request, who, from);
        }
        else if (request.Effect == RequestEffect.Write)
        {
            var verb = RequestVerbs.OfMethod(context.Request.Method);
            var keys = request.IsCollection
                ? $"keys matching {AuditLog.TruncateKey(DescribeQuery(context.Request.QueryString.Value ?? ""))}"
                : $"key {AuditLog.TruncateKey(KeyOf(request))}";
            var query = context.Request.Query;
            var positions = PositionParameters.SelectMany(name => query[name]).OfType<string>().Where(key => key.Length > 0);
            List<string> named = request.IsCollection
                ? [query[KeyApi.PrefixParameter].ToString(), .. positions]
                : [KeyOf(request)];
            await writes.WriteAsync(who, from, $"{verb} keys through the API", $"{verb} {keys}", OutcomeOf(context, "done"), named);
        }
        else if (context.Response.StatusCode != StatusCodes.Status404NotFound)
        {
            // A ttl parameter that starts with "/" is a JSON Pointer to a TTL inside the stored value. Caches send such a renewal with
            // every read. Audit these as a separate kind of action: the number of audit entries per kind is limited, and they would
            // otherwise crowd out the caller's other renewals.
            var ttl = request.Query.TimeToLive!;
            var kind = ttl.StartsWith('/') ? "renew keys by their stored TTL through the API" : "renew keys through the API";
            var what = $"renew key {AuditLog.TruncateKey(KeyOf(request))} with ttl={AuditLog.TruncateKey(ttl)}";
            renewals.Record(who, from, kind, what, OutcomeOf(context, "done"), KeyOf(request));
        }
    }

    /// <summary>Decodes a query string, without the text of a filter, which can hold personal data.</summary>
    internal static string DescribeQuery(string query) => string.Join('&', query.Split('&').Select(static parameter =>
    {
        var name = Uri.UnescapeDataString(parameter.Split('=')[0]);
        var isFilter = name.TrimStart('?').Equals(KeyApi.FilterParameter, StringComparison.OrdinalIgnoreCase);
        return isFilter ? $"{name}=(hidden)" : Uri.UnescapeDataString(parameter);
    }));

    // Every value but "false" counts, so that no spelling that a node accepts escapes the audit.
    private static bool IsBulkRead(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method)
        && RequestDescription.Of(context.Request).IsCollection
        && context.Request.Query[KeyApi.ValuesParameter].Concat(context.Request.Query[KeyApi.EntriesParameter])
            .Any(value => value != "false");

    private static string KeyOf(RequestDescription request) => KeyTarget.Parse(request.Target, throughSidecar: false).Key?.ToString() ?? "";

    private static string OutcomeOf(HttpContext context, string success)
    {
        if (context.RequestAborted.IsCancellationRequested)
        {
            return "interrupted";
        }

        return context.Response.StatusCode < StatusCodes.Status400BadRequest
            ? success
            : string.Create(CultureInfo.InvariantCulture, $"failed with status {context.Response.StatusCode}");
    }

    private async Task WriteBatchAsync(HttpContext context, RequestDescription request, string who, string? from)
    {
        // The batch is logged as "processed" and not "done", because its operations succeed or fail individually.
        var outcome = OutcomeOf(context, "processed");
        var batch = request.Batch;
        List<string> keys = [.. batch?.Changes.Select(change => change.Key) ?? []];
        if (batch is not null && BatchChanges.Describe(batch, RequestEffect.Renew) is { } renewed)
        {
            renewals.Record(who, from, "batch renewals through the API", renewed, outcome, keys);
        }

        if (request.Effect == RequestEffect.Write)
        {
            // List the written keys if possible. They are unknown if the batch's body is invalid, or was rejected before it was read.
            var written = batch is null ? null : BatchChanges.Describe(batch, RequestEffect.Write);
            await writes.WriteAsync(who, from, "batch writes through the API", written ?? "batch write", outcome, keys);
        }
    }
}
