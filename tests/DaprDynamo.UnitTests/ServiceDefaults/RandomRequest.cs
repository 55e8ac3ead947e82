using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.UnitTests.ServiceDefaults;

/// <summary>A request line and headers, combined from valid, misspelled, encoded and repeated parts.</summary>
internal sealed record RandomRequest(string Method, string Target, string Headers)
{
    private static readonly string[] Methods =
        ["GET", "GET", "HEAD", "POST", "PUT", "DELETE", "DELETE", "OPTIONS", "TRACE", "PATCH", "get"];

    private static readonly string[] Paths =
    [
        "/v1", "/v1", "/v1", "/v1/a", "/v1/a", "/v1/a", "/v1/", "/v1/a&ttl=1", "/v1/../admin", "/v1#", "/v1#/../v1/a", "/v1/a#b", "/V1",
        "/V1/a", "/%761", "/v10", "/admin/leave", "http://node/v1", "http://node/v1/a",
    ];

    private static readonly string[] Parameters =
    [
        "ttl=1", "TTL=/seconds", "t%74l=%31", "ttl", "ttl=", "ttls=1", "?ttl=1", "+ttl=1", "x=%26ttl%3D1", "dryRun=true", "dryRun=true",
        "DRY%52UN=true", "dryRun=%74rue", "dryRun=True", "dryRun=false", "dryRun", "dryRun=true=", "?dryRun=true", "wait=5", "Wait=%350",
        "wait=51", "wait=0", "wait=0005", "wait=", "wait=+5", "overwrite=true", "Overwrite=%74rue", "overwrite=True", "overwrite=False",
        "overwrite", "consistency=strong", "consistency=Strong", "encoding=base64url", "encoding=hex", "delimiter=/", "delimiter=",
        "prefix=a", "prefix=a#", "", "=", "%", "%zz=1",
    ];

    private static readonly string[] HeaderLines =
    [
        "If-Match: \"1\"", "If-None-Match: *", "Idempotency-Key: k", "Idempotency-Key: k", "Accept: */*", "Accept: text/event-stream",
        "Accept: application/json, TEXT/Event-Stream", "Accept: text/event-stream;q=0", "Accept: text/event-streams",
    ];

    private IEnumerable<string[]> HeaderPairs => Headers.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(": "));

    internal static RandomRequest Next(Random random)
    {
        var parameters = random.GetItems(Parameters, random.Next(4));
        var query = parameters.Length == 0 ? "" : "?" + string.Join('&', parameters);
        var headers = string.Join('|', random.GetItems(HeaderLines, random.Next(4)));
        return new(Methods[random.Next(Methods.Length)], Paths[random.Next(Paths.Length)] + query, headers);
    }

    /// <summary>Returns the request as Kestrel presents it.</summary>
    internal HttpRequest ToReceived()
    {
        var context = new DefaultHttpContext();
        var path = Target.Split('?')[0];
        var line = context.Features.GetRequiredFeature<IHttpRequestFeature>();
        line.Method = Method;
        line.RawTarget = Target;
        line.Path = Uri.UnescapeDataString(new Uri(new Uri("http://node"), path.Replace("#", "%23")).AbsolutePath);
        line.QueryString = Target[path.Length..];
        foreach (var pair in HeaderPairs)
        {
            line.Headers.Append(pair[0], pair[1]);
        }

        return context.Request;
    }

    /// <summary>Returns the request as the portal forwards it.</summary>
    internal HttpRequestMessage ToMessage()
    {
        var asTyped = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var address = new Uri(Target.StartsWith('/') ? "http://node" + Target : Target, asTyped);
        var message = new HttpRequestMessage(new HttpMethod(Method), address);
        foreach (var pair in HeaderPairs)
        {
            message.Headers.TryAddWithoutValidation(pair[0], pair[1]);
        }

        return message;
    }
}
