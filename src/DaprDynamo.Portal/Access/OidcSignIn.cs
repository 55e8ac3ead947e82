using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Http;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace DaprDynamo.Portal.Access;

/// <summary>Starts, completes and audits a single sign-on. Every failure leads back to the sign-in page, which explains it.</summary>
internal sealed class OidcSignIn(
    PortalOptions options, OidcUserMapper users, AuditLog audit, AuditSummarizer failures, TimeProvider time, ILogger<OidcSignIn> logger)
{
    private const string Scheme = OpenIdConnectDefaults.AuthenticationScheme;
    private const string AuditAction = "sign in with single sign-on";

    private string _loggedMismatches = "";

    /// <summary>Redirects the browser to the provider.</summary>
    /// <param name="returnUrl">The page to open afterwards; null for the overview.</param>
    /// <param name="switchAccount">Whether the provider must ask for an account even if the user is still signed in there.</param>
    internal async Task StartAsync(HttpContext context, string? returnUrl, bool switchAccount = false)
    {
        var target = SignInPaths.ResolveReturnUrl(context.Request, returnUrl);
        try
        {
            var provider = await LoadProviderMetadataAsync(context);
            WarnOfMismatches(provider);
            var prompt = switchAccount ? OidcDiscovery.ChoosePromptForOtherAccount(provider) : null;
            await context.ChallengeAsync(Scheme, new OpenIdConnectChallengeProperties { RedirectUri = target, Prompt = prompt });
        }
        catch (OpenIdConnectProtocolException refusal)
        {
            await RecordFailureAsync(context, "the provider refused the pushed authorization request", refusal);
            RedirectToSignInPage(context, OidcFailure.Rejected, target);
        }
        catch (Exception failure) when (!context.RequestAborted.IsCancellationRequested)
        {
            await RecordFailureAsync(context, "the provider is unavailable", failure);
            RedirectToSignInPage(context, OidcFailure.Unavailable, target);
        }
    }

    /// <summary>Replaces the ticket of a validated ID token with that of a portal user, or refuses a user who has no role.</summary>
    internal async Task CompleteAsync(TicketReceivedContext ticket)
    {
        var context = ticket.HttpContext;
        var account = OidcHandler.AccountOf(ticket);
        var action = $"{AuditAction} (subject {account.Subject})";
        if (users.CreateUser(account) is not { } user)
        {
            var (failure, cause) = users.ExplainRefusal(account);
            await RecordRefusalAsync(context, account, action, cause);
            RedirectToSignInPage(context, failure, ticket.ReturnUri);
            ticket.HandleResponse();
            return;
        }

        // Identify the browser's previous sign-in, which the new one ends. The authentication middleware has not set the user yet.
        var previous = await context.AuthenticateAsync(CookieAuthenticationDefaults.AuthenticationScheme);
        context.User = previous.Principal ?? context.User;

        // Do not let the expiry slide. An active user would otherwise keep a role forever after the provider has revoked it.
        ticket.Properties = new() { ExpiresUtc = time.GetUtcNow().AddHours(options.Oidc.SignInHours), AllowRefresh = false };
        ticket.Principal = user;
        await audit.WriteAsync(user.Identity!.Name!, action, "done", AddressOf(context));
    }

    /// <summary>Handles an error from the provider, or a response that did not pass validation.</summary>
    internal async Task RejectAsync(RemoteFailureContext remote)
    {
        await RecordFailureAsync(remote.HttpContext, "the provider's response was rejected", remote.Failure);
        RedirectToSignInPage(remote.HttpContext, OidcFailure.Rejected, remote.Properties?.RedirectUri);
        remote.HandleResponse();
    }

    /// <summary>
    /// Loads the provider's metadata, unless it is cached. The handler would load it without an overall timeout, so requests would queue
    /// behind each other while the provider hangs.
    /// </summary>
    private static async Task<OpenIdConnectConfiguration> LoadProviderMetadataAsync(HttpContext context)
    {
        var handler = context.RequestServices.GetRequiredService<IOptionsMonitor<OpenIdConnectOptions>>().Get(Scheme);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        timeout.CancelAfter(handler.BackchannelTimeout);
        return await handler.ConfigurationManager!.GetConfigurationAsync(timeout.Token);
    }

    private static string AddressOf(HttpContext context) => ClientAddress.Normalize(context.Connection.RemoteIpAddress).ToString();

    private static void RedirectToSignInPage(HttpContext context, OidcFailure failure, string? returnUrl)
    {
        var query = QueryString.Create(SignInPaths.FailureParameter, failure.ToString())
            .Add(SignInPaths.ReturnUrlParameter, SignInPaths.ResolveReturnUrl(context.Request, returnUrl));
        context.Response.Redirect(context.Request.PathBase.Add(SignInPaths.SignIn).Add(query));
    }

    /// <summary>The sign-in continues, because some providers support more than they list.</summary>
    private void WarnOfMismatches(OpenIdConnectConfiguration provider)
    {
        var mismatches = string.Join(' ', OidcDiscovery.DescribeMismatches(provider, hasSecret: options.Oidc.ClientSecret.Length > 0));
        var previous = Interlocked.Exchange(ref _loggedMismatches, mismatches);
        if (mismatches.Length > 0 && mismatches != previous)
        {
            logger.LogWarning("Single sign-on with {Authority} will probably fail. {Mismatches}", options.Oidc.Authority, mismatches);
        }
    }

    private async Task RecordRefusalAsync(HttpContext context, OidcAccount account, string action, string cause)
    {
        var name = users.NameOf(account, "no role");
        var entry = failures.CountAndCreateEntryIfDue(name, AddressOf(context), AuditAction, action, $"refused: {cause}");
        if (entry is null)
        {
            return;
        }

        logger.LogWarning(
            "Single sign-on refused subject {Subject}, because {Cause}. Claims received: {Claims}",
            account.Subject,
            cause,
            account.DescribeClaims());
        await audit.WriteAsync(entry);
    }

    private async Task RecordFailureAsync(HttpContext context, string outcome, Exception? failure)
    {
        // Any caller can provoke a failure, so log only as many as are audited.
        var entry = failures.CountAndCreateEntryIfDue(AuditLog.UnauthenticatedUser, AddressOf(context), AuditAction, AuditAction, outcome);
        if (entry is null)
        {
            return;
        }

        logger.LogWarning(
            "Single sign-on with {Authority} failed, because {Outcome}: {Failure}",
            options.Oidc.Authority,
            outcome,
            failure?.GetBaseException().Message.ReplaceLineEndings(" "));
        await audit.WriteAsync(entry);
    }
}
