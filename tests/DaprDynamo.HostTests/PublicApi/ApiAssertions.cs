using System.Text.Json;
using System.Text.RegularExpressions;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Assertions for the shape of each kind of API response.</summary>
public static partial class ApiAssertions
{
    private static readonly string[] StackTraceMarks = ["   at ", ".cs:line", "System.Exception", "--- End of", "DaprDynamo.Node."];

    /// <summary>Asserts the status code. The failure message shows the whole response.</summary>
    public static ApiTestResponse ShouldBe(this ApiTestResponse response, int status)
    {
        ArgumentNullException.ThrowIfNull(response);
        Assert.True(response.Status == status, $"Expected {status}: {response}");
        return response;
    }

    /// <summary>Asserts a success with a JSON body.</summary>
    public static ApiTestResponse ShouldBeJson(this ApiTestResponse response, int status)
    {
        response.ShouldBe(status);
        Assert.True(response.ContentType == "application/json", $"Expected JSON: {response}");
        Assert.Equal(JsonValueKind.Object, response.Json.ValueKind);
        return response;
    }

    /// <summary>
    /// Asserts status 200, exactly these values (byte for byte, in any order), and a URL-safe causal context in the <c>clock</c> property.
    /// </summary>
    public static ApiTestResponse ShouldHaveValues(this ApiTestResponse response, params string[] values)
    {
        response.ShouldBeJson(200);
        Assert.Equal(values.Order(StringComparer.Ordinal), response.Values.Order(StringComparer.Ordinal));
        Assert.Matches(UrlSafe(), response.Clock);
        return response;
    }

    /// <summary>Asserts RFC 9457 problem details with this status, a title and a trace ID, and without a stack trace.</summary>
    public static ApiTestResponse ShouldBeProblem(this ApiTestResponse response, int status)
    {
        response.ShouldBe(status);
        Assert.True(response.ContentType == "application/problem+json", $"Expected a problem document: {response}");
        var problem = response.Json;
        Assert.True(
            problem.TryGetProperty("status", out var stated) && stated.GetInt32() == status,
            $"Expected the status in the body: {response}");
        Assert.True(
            problem.TryGetProperty("title", out var title) && title.GetString() is { Length: > 0 }, $"Expected a title: {response}");
        Assert.True(
            problem.TryGetProperty("traceId", out var trace) && TraceId().IsMatch(trace.GetString() ?? ""),
            $"Expected a trace ID: {response}");
        ShouldHaveNoStackTrace(response.Body);
        return response;
    }

    /// <summary>Asserts that the text contains no stack trace or internal type name.</summary>
    public static void ShouldHaveNoStackTrace(string body) =>
        Assert.DoesNotContain(StackTraceMarks, mark => body.Contains(mark, StringComparison.Ordinal));

    [GeneratedRegex("^[A-Za-z0-9._~-]+$")]
    private static partial Regex UrlSafe();

    [GeneratedRegex("^[0-9a-f]{32}$")]
    private static partial Regex TraceId();
}
