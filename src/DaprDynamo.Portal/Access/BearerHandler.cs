using System.Runtime.CompilerServices;
using System.Security.Claims;
using System.Text.Encodings.Web;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Http;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Authenticates API clients by bearer token (RFC 6750). Hubs also accept the token in the query string, because browsers cannot set
/// headers on WebSockets. Invalid tokens are throttled as on the sign-in page, to prevent brute-force attacks.
/// </summary>
internal sealed class BearerHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory loggers, UrlEncoder encoder, TokenValidator tokens,
    SignInThrottle attempts, AuditSummarizer actions, INamedClients clients, PortalOptions portal)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, encoder)
{
    internal const string SchemeName = "bearer";

    private const string Prefix = "Bearer ";
    private const string QueryParameter = "access_token";

    /// <summary>
    /// Maps each open connection to its last attempt, if that had a valid token. The address is needed because several clients can share
    /// one connection behind a proxy.
    /// </summary>
    private static readonly ConditionalWeakTable<object, Attempt> ValidAttempts = [];

    /// <summary>Returns the request's bearer token, or null if it has none.</summary>
    internal static string? GetToken(HttpContext context)
    {
        if (context.Request.Headers.Authorization is [{ } header] && header.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
        {
            return header[Prefix.Length..].Trim();
        }

        var isHub = context.GetEndpoint()?.Metadata.GetMetadata<HubMetadata>() is not null;
        return isHub && context.Request.Query[QueryParameter] is [{ Length: > 0 } token] ? token : null;
    }

    /// <summary>Returns the error response for a failed authentication.</summary>
    internal static Problem GetRejection(HttpContext context) => context.Features.Get<TokenRejection>()?.Problem
        ?? (context.RequestServices.GetRequiredService<PortalTokens>().IsClosed ? Problem.ClosedBySecretFault : Problem.Unauthorized);

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        if (GetToken(Context) is not { } token)
        {
            return AuthenticateResult.NoResult();
        }

        // If this request's token was already rejected, do not count a second failed attempt. ASP.NET Core re-executes a failed request to
        // render its error page.
        if (Context.Features.Get<TokenRejection>() is not null)
        {
            return AuthenticateResult.Fail("The token has already been rejected for this request.");
        }

        // Skip the brute-force throttle if this request repeats the connection's valid attempt. API clients send their token with every
        // request, and must not be delayed by the failed attempts of other clients at the same address. Any other token ends the exemption
        // before it waits, so that a fast response cannot confirm a guess.
        var address = ClientAddress.Normalize(Context.Connection.RemoteIpAddress).ToString();
        var connection = Context.Features.GetRequiredFeature<IConnectionItemsFeature>().Items;
        var attempt = new Attempt(address, token);
        var isRepeated = ValidAttempts.TryGetValue(connection, out var valid) && valid == attempt;
        if (!isRepeated)
        {
            ValidAttempts.Remove(connection);
        }

        var mayAttempt = isRepeated || await attempts.WaitAsync(address, token, Context.RequestAborted);
        if (!mayAttempt)
        {
            return Reject(Problem.TooManyInvalidTokens(SignInThrottle.MaxDelay));
        }

        var user = tokens.Authenticate(token, SchemeName, Context) ?? MetricsAccess.AuthenticateScraper(Context, SchemeName);
        var lookup = user is null && clients.MayHaveSent(Context) ? await clients.IdentifyAsync(token, Context.RequestAborted) : null;
        user ??= AuthenticateClient(lookup?.Name, token);
        if (user is not null)
        {
            ValidAttempts.AddOrUpdate(connection, attempt);
            return AuthenticateResult.Success(new AuthenticationTicket(user, SchemeName));
        }

        ValidAttempts.Remove(connection);
        attempts.RecordFailure(address, token);
        if (lookup is { IsAnswered: false })
        {
            return Reject(Problem.NoNodeReachable);
        }

        await actions.WriteAsync(
            AuditLog.UnauthenticatedUser, address, "authenticate with invalid tokens", "authenticate", "invalid token");
        return Reject(Problem.Unauthorized);
    }

    protected override Task HandleChallengeAsync(AuthenticationProperties properties) => GetRejection(Context).WriteAsync(Context);

    protected override Task HandleForbiddenAsync(AuthenticationProperties properties) => Problem.ReadOnlyToken.WriteAsync(Context);

    /// <summary>
    /// Returns a principal without a role, which only the proxy serves. A portal that requires a sign-in does not accept the nodes' API
    /// token, because its network may be less trusted than theirs.
    /// </summary>
    private ClaimsPrincipal? AuthenticateClient(string? name, string token)
    {
        if (name is null || (name == KeyApi.ApiTokenClient && portal.RequiresSignIn))
        {
            return null;
        }

        Context.Features.Set(new ForwardedToken(token));
        Context.Features.Set(name == KeyApi.ApiTokenClient ? null : new NamedClient(name));
        return new(new ClaimsIdentity([new(ClaimTypes.Name, $"{name} (client)")], SchemeName));
    }

    private AuthenticateResult Reject(Problem problem)
    {
        Context.Features.Set(new TokenRejection(problem));
        return AuthenticateResult.Fail(problem.Detail);
    }

    private sealed record Attempt(string Address, string Token);

    /// <summary>A request feature that records that the request's token was rejected, and how to respond.</summary>
    private sealed record TokenRejection(Problem Problem);
}
