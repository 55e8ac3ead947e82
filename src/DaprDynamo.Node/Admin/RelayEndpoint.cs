using System.Buffers;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Dapr;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Transport.Carriers;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Node.Admin;

/// <summary>
/// Passes an admin request to the named member, for a caller that cannot reach it, as when it has only a Dapr app ID. The member receives
/// an ordinary HTTP request with the caller's token, so it may run any release, and the caller gains no right.
/// </summary>
internal sealed class RelayEndpoint(
    NodeOptions options, RunningNode running, PeerTls tls, RequestBodyReader bodies, IServiceProvider services)
{
    private const int MaxResponseSizeBytes = 16 * 1024 * 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    // Without dots and percent signs, a path cannot lead out of the admin API.
    private static readonly SearchValues<char> PathCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789-/");

    /// <returns>The route, which still needs the filters of the admin API.</returns>
    internal RouteHandlerBuilder Map(IEndpointRouteBuilder routes) => routes
        .MapMethods(AdminRelay.Path + "/{id}/admin/{**path}", [HttpMethods.Get, HttpMethods.Post], RelayAsync)
        .WithName("relay")
        .ExcludeFromDescription();

    internal static bool IsRelayable(string path) =>
        !path.AsSpan().ContainsAnyExcept(PathCharacters) && !path.TrimStart('/').StartsWith("relay", StringComparison.Ordinal);

    private async Task<IResult> RelayAsync(HttpContext context, string id, string path)
    {
        if (await OptionValidator.CheckEmptyBodyAsync(context.Request, KeyEndpoint.None, bodies) is { } problem)
        {
            return new ProblemResult(problem);
        }

        if (!IsRelayable(path))
        {
            return new ProblemResult(Problem.NoSuchPath);
        }

        if (!running.Membership.Current.Members.TryGetValue(id, out var member))
        {
            return new ProblemResult(new(StatusCodes.Status404NotFound, ProblemTypes.NotFound, $"{options.NodeId} knows no such member."));
        }

        // A request names no recipient, so it would change whichever member listens at the address.
        var others = running.Membership.Current.Members.Values.Where(other => other.IsInCluster && other.NodeId != id);
        if (others.FirstOrDefault(other => other.Address == member.Address) is { } successor)
        {
            return new ProblemResult(Problem.Conflict($"{id} cannot be reached, because {successor.NodeId} has the same address."));
        }

        try
        {
            return await SendAsync(context, new Uri(member.Address, $"/admin/{path}{context.Request.QueryString}"));
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError
            is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError)
        {
            var detail = $"{options.NodeId} cannot reach {id}: {failure.GetBaseException().Message}";
            return new ProblemResult(new(StatusCodes.Status503ServiceUnavailable, ProblemTypes.Unreachable, detail));
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            var detail = $"{options.NodeId} received no response from {id}.";
            return new ProblemResult(new(StatusCodes.Status504GatewayTimeout, ProblemTypes.OutcomeUnknown, detail));
        }
    }

    private async Task<RelayedResponse> SendAsync(HttpContext context, Uri target)
    {
        // A handler cannot change its CAs after its first request, so each request has its own.
        using var direct = DirectHandler.CreateShortLived();
        direct.SslOptions = new() { CertificateChainPolicy = tls.NewChainPolicy() };
        using var handler = options.Transport == TransportKind.Dapr
            ? Invocation.CreateHandler(services.GetRequiredService<DaprSettings>(), direct)
            : direct;
        using var http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = MaxResponseSizeBytes };
        var isRead = HttpMethods.IsGet(context.Request.Method);

        // .NET resends a request without a body if its connection closes, which could apply a change twice.
        using var request = new HttpRequestMessage(isRead ? HttpMethod.Get : HttpMethod.Post, target)
        {
            Content = isRead ? null : new ByteArrayContent([]),
        };
        Add(HeaderNames.Authorization, context.Request.Headers.Authorization);
        Add(ClientVersion.HeaderName, context.Request.Headers[ClientVersion.HeaderName]);
        Add(KeyApi.ClusterIdHeader, running.Node.ClusterId);
        using var response = await http.SendAsync(request, context.RequestAborted);
        var body = await response.Content.ReadAsByteArrayAsync(context.RequestAborted);
        return new((int)response.StatusCode, response.Content.Headers.ContentType?.ToString(), body);

        void Add(string name, string? value)
        {
            if (value is not null)
            {
                request.Headers.TryAddWithoutValidation(name, value);
            }
        }
    }

    /// <summary>The response of the member, or the error of a sidecar, which the client knows how to classify.</summary>
    private sealed class RelayedResponse(int status, string? contentType, byte[] body) : IResult
    {
        public async Task ExecuteAsync(HttpContext httpContext)
        {
            httpContext.Response.StatusCode = status;
            httpContext.Response.ContentType = contentType;
            await httpContext.Response.Body.WriteAsync(body, httpContext.RequestAborted);
        }
    }
}
