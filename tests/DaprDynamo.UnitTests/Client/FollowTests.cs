using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Follows a scripted store, whose events the test sends itself. <c>FollowFaultTests</c> uses real nodes.</summary>
public sealed class FollowTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentDictionary<string, string> _values = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, int> _failingKeys = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<int> _batchSizes = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly IAsyncEnumerator<FollowItem<int>> _items;
    private volatile Pipe? _stream;
    private volatile bool _isStreamClosed;
    private volatile bool _rejectsToken;
    private int _lists;

    public FollowTests()
    {
        var options = new DaprDynamoClientOptions { BaseAddress = new("http://store"), TimeoutMs = 600_000 };
        _items = new DaprDynamoClient(new(new InterceptingHandler((request, _) => RespondAsync(request))), options, _time)
            .FollowAsync<int>("", _stopping.Token).GetAsyncEnumerator();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _items.DisposeAsync();
        _stopping.Dispose();
    }

    [Fact]
    public async Task Value_of_the_wrong_type_is_reported_for_its_key()
    {
        (_values["a"], _values["b"]) = ("true", "2");
        Assert.Equal("Unreadable a", await NextAsync());
        Assert.IsType<JsonException>(_items.Current.Error);
        Assert.Equal(["b=2", "CaughtUp "], await NextAsync(2));

        await ChangeAsync("b", "[]");
        await ChangeAsync("a", "1");

        Assert.Equal(["Unreadable b", "a=1"], await NextAsync(2));
    }

    [Fact]
    public async Task Cancellation_ends_the_enumeration_within_a_page()
    {
        (_values["a"], _values["b"]) = ("1", "2");
        Assert.Equal("a=1", await NextAsync());

        await _stopping.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await _items.MoveNextAsync());
    }

    [Fact]
    public async Task Gap_yields_only_the_differences()
    {
        (_values["a"], _values["b"], _values["c"]) = ("1", "2", "3");
        await NextAsync(4);

        (_values["b"], _values["d"]) = ("20", "4");
        _values.TryRemove("c", out _);
        await SendAsync("event: gap\ndata: {\"type\":\"t\",\"detail\":\"Forgotten.\"}\n\n");

        Assert.Equal(["b=20", "d=4", "Removed c"], await NextAsync(3));
    }

    [Fact]
    public async Task Slow_caller_gets_the_newest_state_in_one_batch()
    {
        await NextAsync();
        foreach (var value in (string[])["1", "2", "3"])
        {
            await ChangeAsync("a", value);
            await ChangeAsync("b", value);
        }

        await FlushAsync();

        Assert.Equal(["a=3", "b=3"], await NextAsync(2));
        Assert.Equal([2], _batchSizes);
    }

    [Fact]
    public async Task Short_lived_keys_do_not_pile_up_for_a_slow_caller()
    {
        await NextAsync();
        _values["last"] = "1";

        await SendAsync(string.Concat(Enumerable.Range(0, 10_001).Select(number => EventOf($"gone{number}", null))));
        await FlushAsync();
        Assert.True(_isStreamClosed);

        Assert.Equal("last=1", await NextAsync());
    }

    [Fact]
    public async Task Key_is_read_until_it_agrees_with_its_event()
    {
        await NextAsync();
        await SendAsync(EventOf("a", "1"));
        await ChangeAsync("b", "2");
        Assert.Equal("b=2", await NextAsync());

        _values["a"] = "1";

        Assert.Equal("a=1", await NextAsync());
    }

    [Fact]
    public async Task Unavailable_key_does_not_delay_the_others()
    {
        await NextAsync();
        _failingKeys["a"] = 504;
        await ChangeAsync("a", "1");
        await ChangeAsync("b", "2");
        Assert.Equal("b=2", await NextAsync());

        _failingKeys.Clear();

        Assert.Equal("a=1", await NextAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rejected_token_ends_the_stream(bool isMetByRead)
    {
        await NextAsync();
        await FlushAsync();
        _rejectsToken = true;

        await (isMetByRead ? ChangeAsync("a", "1") : _stream!.Writer.CompleteAsync().AsTask());

        await Assert.ThrowsAsync<DaprDynamoUnauthorizedException>(NextAsync);
    }

    private static string TagOf(string value) => JsonSerializer.Serialize($"\"{Convert.ToHexString(Encoding.UTF8.GetBytes(value))}\"");

    private static string EventOf(string key, string? value) => value is null
        ? $"id: p\nevent: deleted\ndata: {{\"key\":\"{key}\"}}\n\n"
        : $"id: p\nevent: updated\ndata: {{\"key\":\"{key}\",\"etag\":{TagOf(value)}}}\n\n";

    private async Task<string> NextAsync()
    {
        var next = _items.MoveNextAsync().AsTask();
        await Poll.UntilAsync(HasArrived, () => "No item has arrived.");
        Assert.True(await next);
        var (kind, key, current) = _items.Current;
        return kind == FollowItemKind.Value ? $"{key}={current.Value}" : $"{kind} {key}";

        bool HasArrived()
        {
            _time.Advance(TimeSpan.FromMilliseconds(500));
            return next.IsCompleted;
        }
    }

    private async Task<List<string>> NextAsync(int count)
    {
        var items = new List<string>();
        while (items.Count < count)
        {
            items.Add(await NextAsync());
        }

        return items;
    }

    private Task ChangeAsync(string key, string value)
    {
        _values[key] = value;
        return SendAsync(EventOf(key, value));
    }

    /// <summary>Returns when the client has processed all events: it reads the second comment only after the first.</summary>
    private async Task FlushAsync()
    {
        await SendAsync(":\n\n");
        await SendAsync(":\n\n");
    }

    private async Task SendAsync(string events)
    {
        await Poll.UntilAsync(() => _stream is not null, () => "The follower does not watch.");
        _isStreamClosed = (await _stream!.Writer.WriteAsync(Encoding.UTF8.GetBytes(events))).IsCompleted;
    }

    private async Task<HttpResponseMessage> RespondAsync(HttpRequestMessage request)
    {
        if (_rejectsToken)
        {
            return ScriptedNodes.Problem(401, ProblemTypes.Unauthorized);
        }

        if (request.Method == HttpMethod.Post)
        {
            using var batch = JsonDocument.Parse(await request.Content!.ReadAsStringAsync());
            var gets = batch.RootElement.GetProperty("operations").EnumerateArray().ToList();
            Assert.All(gets, get => Assert.Equal("strong", get.GetProperty("consistency").GetString()));
            _batchSizes.Enqueue(gets.Count);
            var results = gets.Select(get => ResultOf(get.GetProperty("get").GetString()!));
            return StubHandler.Json($"{{\"results\":[{string.Join(',', results)}]}}");
        }

        if (request.RequestUri!.AbsolutePath != KeyApi.Path)
        {
            return ScriptedNodes.Problem(504, ProblemTypes.QuorumNotReached);
        }

        if (request.RequestUri.Query.Contains("values=true", StringComparison.Ordinal))
        {
            Assert.Equal(Interlocked.Increment(ref _lists) > 1, request.RequestUri.Query.Contains("=strong", StringComparison.Ordinal));
            var entries = _values.Keys.Order(StringComparer.Ordinal).Select(key => $"{{\"key\":\"{key}\",{StateOf(key)}}}");
            return StubHandler.Json($"{{\"keys\":[{string.Join(',', entries)}],\"next\":null}}");
        }

        if (!request.Headers.Contains(KeyApi.LastEventIdHeader))
        {
            return ScriptedNodes.CreateResponse(HttpStatusCode.OK, "id: p\nevent: position\ndata: {}\n\n", "text/event-stream");
        }

        var stream = _stream = new(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1, useSynchronizationContext: false));
        return new() { Content = new StreamContent(stream.Reader.AsStream()) { Headers = { ContentType = new("text/event-stream") } } };
    }

    private string StateOf(string key) => $"\"value\":[{_values[key]}],\"clock\":\"c\",\"etag\":{TagOf(_values[key])}";

    private string ResultOf(string key) => _failingKeys.TryGetValue(key, out var status)
        ? $"{{\"status\":{status},\"type\":\"{ProblemTypes.QuorumNotReached}\"}}"
        : _values.ContainsKey(key) ? $"{{\"status\":200,{StateOf(key)}}}" : $"{{\"status\":404,\"type\":\"{ProblemTypes.NotFound}\"}}";
}
