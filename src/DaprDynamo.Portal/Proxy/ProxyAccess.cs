using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Http;
using Microsoft.AspNetCore.Authorization;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Authorizes the key API requests that the portal forwards. For a read-only caller, writes are rejected, and reads do not extend a key's
/// expiry.
/// </summary>
internal sealed class ProxyAccess(PortalOptions options, IAuthorizationService authorization)
{
    /// <summary>Authorizes a request before its body is read. A batch must then also pass <see cref="AdmitBatchAsync"/>.</summary>
    /// <returns>The rejection; null if the request may continue.</returns>
    internal async Task<Problem?> AdmitAsync(HttpContext context)
    {
        if (!IsAuthorizedByNodes(context) && !await SatisfiesPolicyAsync(context, Policies.ViewPolicy))
        {
            var isMonitor = await SatisfiesPolicyAsync(context, Policies.HealthPolicy);
            return isMonitor ? Problem.MonitorRole : BearerHandler.GetRejection(context);
        }

        return RequestDescription.Of(context.Request).IsBatch ? null : await EnforceReadOnlyAccessAsync(context);
    }

    /// <summary>Authorizes a batch according to the operations in its body.</summary>
    /// <returns>The rejection; null if the request may continue.</returns>
    internal Task<Problem?> AdmitBatchAsync(HttpContext context, byte[] body)
    {
        (RequestDescription.Of(context.Request) with { Batch = BatchEffects.Of(body) }).AttachTo(context);
        return EnforceReadOnlyAccessAsync(context);
    }

    private async Task<Problem?> EnforceReadOnlyAccessAsync(HttpContext context)
    {
        var effect = RequestDescription.Of(context.Request).Effect;
        if (effect == RequestEffect.Read || await MayModifyAsync(context))
        {
            return null;
        }

        if (effect == RequestEffect.Renew)
        {
            TtlRenewalGuard.SkipTtlRenewal(context, TtlRenewalGuard.ReadOnlySkipReason);
            return null;
        }

        return options.ReadOnly ? Problem.ReadOnly : Problem.ReadOnlyToken;
    }

    private static bool IsAuthorizedByNodes(HttpContext context) => context.Features.Get<ForwardedToken>() is not null;

    private async Task<bool> MayModifyAsync(HttpContext context) =>
        IsAuthorizedByNodes(context) ? !options.ReadOnly : await SatisfiesPolicyAsync(context, Policies.ModifyPolicy);

    private async Task<bool> SatisfiesPolicyAsync(HttpContext context, string policy) =>
        (await authorization.AuthorizeAsync(context.User, policy)).Succeeded;
}
