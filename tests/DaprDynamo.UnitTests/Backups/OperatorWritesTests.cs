using System.Net;
using DaprDynamo.Backup.Edits;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.UnitTests.Backups;

/// <summary>Scripts the responses to linearizable deletes, and checks which of them are followed by an unconditional one.</summary>
public sealed class OperatorWritesTests : IDisposable
{
    private readonly List<string> _unconditionalDeletes = [];
    private readonly HttpClient _http;
    private readonly OperatorWrites _writes;

    // The last response is repeated.
    private string[] _responsesToReads = ["found"];
    private string[] _responsesToDeletes = ["deleted"];
    private int _readCount;
    private int _linearizableDeleteCount;

    public OperatorWritesTests()
    {
        _http = new(new StubHandler(Respond));
        var options = new DaprDynamoClientOptions { BaseAddress = new("http://node"), TimeoutMs = LongTimeouts.ClientTimeoutMs };
        _writes = new(new(_http, options));
    }

    public void Dispose() => _http.Dispose();

    [Theory]
    [InlineData("unknown")]
    [InlineData("unknown", "no majority")]
    [InlineData("lost", "no majority")]
    [InlineData("lost", "full")]
    public async Task Delete_with_an_unknown_outcome_has_no_fallback(params string[] responses)
    {
        _responsesToDeletes = responses;

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(DeleteAsync);

        Assert.Equal((OperationOutcome.Unknown, null), (failure.Outcome, _writes.Warning));
        Assert.Empty(_unconditionalDeletes);
    }

    [Theory]
    [InlineData("no majority")]
    [InlineData("full")]
    public async Task Fallback_after_a_rejected_delete_is_limited_to_the_values_read_before(string response)
    {
        _responsesToDeletes = [response];

        Assert.True(await DeleteAsync());

        Assert.Equal(["/v1/a?clock=seen"], _unconditionalDeletes);
        Assert.NotNull(_writes.Warning);
    }

    [Fact]
    public async Task No_linearizable_delete_is_sent_without_a_majority()
    {
        _responsesToReads = ["no majority"];

        Assert.True(await DeleteAsync());

        Assert.Equal(("/v1/a", 0), (Assert.Single(_unconditionalDeletes), _linearizableDeleteCount));
        Assert.NotNull(_writes.Warning);
    }

    [Fact]
    public async Task One_read_without_a_majority_causes_no_fallback()
    {
        _responsesToReads = ["no majority", "found"];

        Assert.True(await DeleteAsync());

        Assert.Equal((1, null), (_linearizableDeleteCount, _writes.Warning));
    }

    [Fact]
    public async Task Overload_causes_no_fallback()
    {
        _responsesToDeletes = ["overloaded"];

        await Assert.ThrowsAsync<DaprDynamoOverloadedException>(DeleteAsync);

        Assert.Empty(_unconditionalDeletes);
    }

    [Theory]
    [InlineData("no majority", 2)]
    [InlineData("full after 3 keys", 5)]
    public async Task Rejected_page_of_a_prefix_is_deleted_unconditionally(string response, long count)
    {
        _responsesToDeletes = [response];

        Assert.Equal(count, await DeleteAllAsync(quorum: null));

        Assert.Equal(["/v1?prefix=a%2F"], _unconditionalDeletes);
        Assert.NotNull(_writes.Warning);
    }

    [Theory]
    [InlineData("unknown")]
    [InlineData("lost")]
    public async Task Page_of_a_prefix_with_an_unknown_outcome_has_no_fallback(string response)
    {
        _responsesToDeletes = [response, "no majority"];

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => DeleteAllAsync(quorum: null));

        Assert.Equal(OperationOutcome.Unknown, failure.Outcome);
        Assert.Empty(_unconditionalDeletes);
    }

    [Fact]
    public async Task Node_that_is_too_old_for_a_linearizable_page_causes_no_fallback()
    {
        _responsesToDeletes = ["old node"];

        await Assert.ThrowsAsync<DaprDynamoRequestException>(() => DeleteAllAsync(quorum: null));

        Assert.Empty(_unconditionalDeletes);
    }

    [Fact]
    public async Task Prefix_is_deleted_unconditionally_with_an_explicit_quorum()
    {
        Assert.Equal(2, await DeleteAllAsync(quorum: 3));

        Assert.Equal(("/v1?prefix=a%2F&quorum=3", 0), (Assert.Single(_unconditionalDeletes), _linearizableDeleteCount));
        Assert.NotNull(_writes.Warning);
    }

    [Fact]
    public async Task Denied_delete_reports_its_own_missing_right_and_not_that_of_the_probe()
    {
        _responsesToReads = ["Read denied"];
        _responsesToDeletes = ["Write denied"];

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(DeleteAsync);

        Assert.Contains("Write denied", failure.Message, StringComparison.Ordinal);
        Assert.Empty(_unconditionalDeletes);
    }

    private static HttpResponseMessage Create(string name)
    {
        var response = name switch
        {
            "found" => StubHandler.Json("""{"value":[1],"clock":"seen"}"""),
            "deleted" => StubHandler.Json("""{"message":"Deleted.","count":2,"next":null}"""),
            "no majority" => ScriptedNodes.Rejection(ProblemTypes.NoMajority),
            "overloaded" => ScriptedNodes.Rejection(ProblemTypes.Overloaded),
            "unknown" => ScriptedNodes.Problem(504, ProblemTypes.QuorumNotReached),
            "old node" => ScriptedNodes.CreateResponse(
                HttpStatusCode.BadRequest,
                $$"""{"type":"{{ProblemTypes.BadRequest}}","detail":"'consistency' is not supported here."}""",
                "application/problem+json"),
            "Read denied" or "Write denied" => ScriptedNodes.CreateResponse(
                HttpStatusCode.Forbidden,
                $$"""{"type":"{{ProblemTypes.MissingRight}}","detail":"{{name}}"}""",
                "application/problem+json"),
            "full" => ScriptedNodes.Problem(507, ProblemTypes.StoreFull),
            "full after 3 keys" => ScriptedNodes.CreateResponse(
                HttpStatusCode.InsufficientStorage, $$"""{"type":"{{ProblemTypes.StoreFull}}","count":3}""", "application/problem+json"),
            _ => ScriptedNodes.LoseResponse(),
        };

        // The client then retries without a delay.
        response.Headers.RetryAfter = new(TimeSpan.Zero);
        return response;
    }

    private Task<bool> DeleteAsync() => _writes.DeleteAsync("a", clock: null, quorum: null, CancellationToken.None);

    private Task<long> DeleteAllAsync(int? quorum) => _writes.DeleteAllAsync(new("a/"), quorum, onProgress: null, CancellationToken.None);

    private HttpResponseMessage Respond(HttpRequestMessage request)
    {
        if (request.Method == HttpMethod.Get)
        {
            _readCount++;
            return Create(_responsesToReads[Math.Min(_readCount, _responsesToReads.Length) - 1]);
        }

        var target = request.RequestUri!.PathAndQuery;
        if (request.Headers.Contains("If-Match") || target.Contains("consistency=strong", StringComparison.Ordinal))
        {
            _linearizableDeleteCount++;
            return Create(_responsesToDeletes[Math.Min(_linearizableDeleteCount, _responsesToDeletes.Length) - 1]);
        }

        _unconditionalDeletes.Add(target);
        return Create("deleted");
    }
}
