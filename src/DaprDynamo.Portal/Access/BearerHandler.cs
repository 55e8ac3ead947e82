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
    /// Maps each open connection to the client address that last sent a valid token on it. The address is needed because several clients
    /// can share one connection behind a proxy.
    /// </summary>
    private static readonly ConditionalWeakTable<object, string> AuthenticatedAddresses = [];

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
    internal static Problem GetRejection(HttpContext context) => context.Features.Get<TokenRejection>()?.Problem ?? Problem.Unauthorized;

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

        // Skip the brute-force throttle if this client address has already authenticated on this connection. API clients send their token
        // with every request, and must not be delayed by the failed attempts of other clients at the same address.
        var address = ClientAddress.Normalize(Context.Connection.RemoteIpAddress).ToString();
        var connection = Context.Features.GetRequiredFeature<IConnectionItemsFeature>().Items;
        var isAuthenticatedConnection = AuthenticatedAddresses.TryGetValue(connection, out var authenticatedAddress)
            && authenticatedAddress == address;
        var mayAttempt = isAuthenticatedConnection || await attempts.WaitAsync(address, token, Context.RequestAborted);
        if (!mayAttempt)
        {
            return Reject(Problem.TooManyInvalidTokens(SignInThrottle.MaxDelay));
        }

        var user = tokens.Authenticate(token, SchemeName, Context) ?? MetricsAccess.AuthenticateScraper(Context, SchemeName);
        var lookup = user is null && clients.MayHaveSent(Context) ? await clients.IdentifyAsync(token, Context.RequestAborted) : null;
        user ??= AuthenticateClient(lookup?.Name, token);
        if (user is not null)
        {
            AuthenticatedAddresses.AddOrUpdate(connection, address);
            return AuthenticateResult.Success(new AuthenticationTicket(user, SchemeName));
        }

        AuthenticatedAddresses.Remove(connection);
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

    /// <summary>A request feature that records that the request's token was rejected, and how to respond.</summary>
    private sealed record TokenRejection(Problem Problem);
}
