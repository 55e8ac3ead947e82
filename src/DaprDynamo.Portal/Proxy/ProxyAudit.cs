using System.Globalization;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Audit;

namespace DaprDynamo.Portal.Proxy;

/// <summary>Takes note of who changes keys through the proxy, or tries to. Strangers are counted where they show their tokens.</summary>
internal sealed class ProxyAudit(RepeatedActions actions)
{
    internal async Task WriteAsync(HttpContext context)
    {
        var request = context.Request;
        if (ProxyAccess.IsRead(request.Method) || context.User.Identity?.Name is not { } who || KeyTargets.RawTargetOf(context) is not { } target)
        {
            return;
        }

        var verb = RequestVerbs.OfMethod(request.Method);
        var status = context.Response.StatusCode;
        var outcome = context.RequestAborted.IsCancellationRequested ? "interrupted"
            : status < StatusCodes.Status400BadRequest ? "done"
            : string.Create(CultureInfo.InvariantCulture, $"failed with status {status}");
        if (HttpMethods.IsPost(request.Method) && KeyPath.IsOfManyKeys(target))
        {
            // Of one that was refused before it was read nobody knows what was in it.
            var changes = request.Body is MemoryStream body ? BatchChanges.Describe(body.ToArray()) : "batch write";
            if (changes is not null)
            {
                // Each operation has its own outcome, in the answer.
                await actions.WriteAsync(
                    who, ClientOrigin.Of(context.User), "batch writes through the API", changes, outcome == "done" ? "processed" : outcome);
            }

            return;
        }

        var keys = KeyPath.IsOfManyKeys(target)
            ? $"{verb} keys matching {AuditLog.Shorten(Uri.UnescapeDataString(request.QueryString.Value ?? ""))}"
            : $"{verb} key {AuditLog.Shorten(KeyTarget.Read(target, throughSidecar: false).Key?.ToString() ?? "")}";
        await actions.WriteAsync(who, ClientOrigin.Of(context.User), $"{verb} keys through the API", keys, outcome);
    }
}
