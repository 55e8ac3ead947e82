using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// Checks what all responses have in common: trace and correlation IDs, the nodes that served them, and problem details for errors.
/// </summary>
public abstract class ResponsesContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Theory]
    [InlineData("correlation-1")]
    [InlineData("8d4f2c1e-5c0e-4a5c-9d0e-0f2d6d1d7a11")]
    [InlineData("A/b=c.d_e~f")]
    public async Task Correlation_id_is_echoed_on_success_and_failure(string id)
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        var found = (await Api.SendAsync(HttpMethod.Get, KeyApi.PathOf(key), null, ("X-Correlation-Id", id))).ShouldHaveValues("1");
        var missing = (await Api.SendAsync(HttpMethod.Get, KeyApi.PathOf(NewKey()), null, ("X-Correlation-Id", id))).ShouldBeProblem(404);
        var rejected = (await Api.SendAsync(HttpMethod.Get, KeyApi.PathOf(key) + "?quorum=0", null, ("X-Correlation-Id", id)))
            .ShouldBeProblem(400);

        Assert.All([found, missing, rejected], response => Assert.Equal(id, response.Headers["X-Correlation-Id"]));
    }

    [Fact]
    public async Task Error_response_has_the_trace_ID_of_the_traceparent_header()
    {
        var trace = Guid.NewGuid().ToString("n");
        var parent = ("traceparent", $"00-{trace}-00f067aa0ba902b7-01");

        var missing = (await Api.SendAsync(HttpMethod.Get, KeyApi.PathOf(NewKey()), null, parent)).ShouldBeProblem(404);
        var rejected = (await Api.SendAsync(HttpMethod.Post, KeyApi.PathOf(NewKey()), "{", parent)).ShouldBeProblem(400);

        Assert.Equal(trace, missing.Json.GetProperty("traceId").GetString());
        Assert.Equal(trace, rejected.Json.GetProperty("traceId").GetString());
    }

    [Theory]
    [InlineData("00-00000000000000000000000000000000-0000000000000000-00")] // A sidecar without a trace exporter sends this.
    [InlineData("00-4bf92f3577b34da6a3ce929d0e0e4736")]
    [InlineData("nonsense")]
    [InlineData("ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")]
    public async Task Invalid_traceparent_is_ignored(string parent)
    {
        var response = (await Api.SendAsync(HttpMethod.Get, KeyApi.PathOf(NewKey()), null, ("traceparent", parent))).ShouldBeProblem(404);

        Assert.NotEqual(new string('0', 32), response.Json.GetProperty("traceId").GetString());
    }

    [Fact]
    public async Task Each_request_has_its_own_trace_id()
    {
        var first = (await Api.GetAsync(NewKey())).ShouldBeProblem(404);
        var second = (await Api.GetAsync(NewKey())).ShouldBeProblem(404);

        Assert.NotEqual(first.Json.GetProperty("traceId").GetString(), second.Json.GetProperty("traceId").GetString());
    }

    [Fact]
    public async Task Successful_response_names_the_coordinator_and_the_replicas()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);
        var written = (await Api.PutAsync(key, "2", created.Clock)).ShouldBeJson(200);
        var read = (await Api.GetAsync(key)).ShouldHaveValues("2");
        var deleted = (await Api.DeleteAsync(key)).ShouldBeJson(200);

        Assert.All([created, written, read, deleted], response =>
        {
            Assert.NotEmpty(response.Headers["X-Dynamo-Coordinator"]);
            Assert.NotEmpty(response.Headers["X-Dynamo-Replicas"]);
        });
    }

    [Theory]
    [InlineData("OPTIONS")]
    [InlineData("TRACE")]
    [InlineData("BREW")]
    public async Task Unsupported_method_returns_405_with_Allow(string verb)
    {
        var response = (await Api.SendAsync(new HttpMethod(verb), KeyApi.PathOf(NewKey()))).ShouldBeProblem(405);

        var allowed = response.Headers["Allow"].Split(',', StringSplitOptions.TrimEntries).Order(StringComparer.Ordinal);
        Assert.Equal(["DELETE", "GET", "HEAD", "PATCH", "POST", "PUT"], allowed);
    }

    [Fact]
    public async Task Unknown_path_returns_404_with_problem_details() =>
        (await Api.SendAsync(HttpMethod.Get, "/v2/key")).ShouldBeProblem(404);
}
