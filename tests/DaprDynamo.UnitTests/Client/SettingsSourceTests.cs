using System.Collections.Concurrent;
using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Client.Settings;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Loads settings from a scripted key, in fake time.</summary>
public sealed class SettingsSourceTests : IDisposable
{
    private const string Key = "shop/settings";

    private readonly FakeTimeProvider _time = new();
    private readonly FakeLogger _logger = new();
    private readonly ConfigurationManager _configuration = new();
    private readonly ScriptedKey _key;
    private readonly DaprDynamoClient _client;
    private int _reloads;

    public SettingsSourceTests()
    {
        _key = new(_time);
        _client = new(new(_key), new() { BaseAddress = new("http://store"), TimeoutMs = 600_000 }, _time, _logger);
    }

    public static TheoryData<string, string> BadValues => new()
    {
        { "", "IsOptional" },
        { "\"secret\"", "object" },
        { """{"A":"secret","a":2}""", "case" },
        { """{"A":{"B":"secret"},"a":{"C":2}}""", "case" },
        { """{"A":{"B":"secret"},"A:B":2}""", "colon" },
        { """{"A":"secret\ud800"}""", "Unicode" },
        { $"{{\"A\":{new string('[', 64)}\"secret\"{new string(']', 64)}}}", "deep" },
        { """{"A":"secret"},{"A":2}""", "concurrent" },
    };

    private string? Problem => _configuration.Sources.OfType<SettingsSource>().Single().Problem;

    public void Dispose()
    {
        _configuration.Dispose();
        _key.Dispose();
    }

    [Theory]
    [MemberData(nameof(BadValues))]
    public async Task Bad_value_throws_at_first_and_later_keeps_the_last_good_settings(string siblings, string cause)
    {
        _key.Write(siblings);
        var failure = Assert.Throws<InvalidOperationException>(() => new ConfigurationBuilder().AddDaprDynamo(_client, Key).Build());
        Assert.All([Key, cause], word => Assert.Contains(word, failure.Message, StringComparison.Ordinal));
        Assert.DoesNotContain("secret", failure.ToString(), StringComparison.Ordinal);
        Load("""{"A":1}""");

        _key.Write(siblings);
        await UntilAsync(() => Problem is not null);
        var reads = _key.Reads;
        await WaitForPollsAsync(2);

        Assert.Equal(("1", 0, reads), (_configuration["A"], _reloads, _key.Reads));
        Assert.Contains(failure.Message, Assert.Single(_logger.Warnings()), StringComparison.Ordinal);
        _key.Write("""{"A":2}""");
        await UntilAsync(() => _configuration["A"] == "2" && Problem is null);
    }

    [Fact]
    public async Task Token_fires_only_if_a_setting_differs()
    {
        Load("""{"A":[1,{"B":true}],"C":3}""", options => options.IsOptional = true);
        Assert.Equal(("1", "True"), (_configuration["a:0"], _configuration["a:1:b"]));

        _key.Write("""{"C":3,"A":[1,{"B":true}]},{"A":[1,{"B":true}], "C":3}""");
        await UntilAsync(() => _key.Reads == 2);
        _key.Write("""{"C":4}""");
        await UntilAsync(() => _reloads > 0 && _configuration["C"] == "4");
        Assert.Equal((1, null), (_reloads, _configuration["a:0"]));

        _key.Write("");
        await UntilAsync(() => _configuration["C"] is null);
        Assert.Empty(_logger.Warnings());
    }

    [Theory]
    [InlineData(503)]
    [InlineData(401)]
    public async Task Settings_outlast_fifteen_minutes_of_failures(int status)
    {
        Load("""{"A":1}""");
        _key.FailWith(status);
        await UntilAsync(() => Problem is not null);
        var end = _time.GetUtcNow().AddMinutes(15);
        await UntilAsync(() => _time.GetUtcNow() > end, stepSeconds: 60);
        Assert.Equal(("1", 0), (_configuration["A"], _reloads));
        Assert.InRange(_logger.Warnings().Count, 1, 4);

        _key.Write("""{"A":2}""");
        _key.FailWith(0);
        var latest = _time.GetUtcNow().AddSeconds(10);
        await Poll.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(_time.GetUtcNow() < latest ? 0.5 : 0));
                return _configuration["A"] == "2" && Problem is null;
            },
            () => "The change has not arrived within ten seconds.");
    }

    [Fact]
    public async Task Stale_poll_is_not_applied_and_causes_no_busy_loop()
    {
        _key.StalePoll = """{"A":0}""";
        Load("""{"A":1}""");

        await UntilAsync(() => _key.Reads > 5);

        // Without a delay, the reads would not depend on the time.
        Assert.InRange(_key.Reads, 6, 2 + (_time.GetUtcNow() - _time.Start).TotalSeconds);
        Assert.Equal(("1", 0), (_configuration["A"], _reloads));
    }

    [Fact]
    public async Task First_load_waits_for_an_outage_but_not_for_a_token()
    {
        _key.FailWith(401);
        var denied = Assert.Throws<InvalidOperationException>(() => Build(options => options.IsOptional = true));
        Assert.IsType<DaprDynamoUnauthorizedException>(denied.InnerException);

        _key.FailWith(503);
        var timedOut = Task.Run(() => Build(options => options.IsOptional = true));
        await UntilAsync(() => timedOut.IsCompleted, stepSeconds: 10);
        Assert.Contains("StartupTimeout", (await Assert.ThrowsAsync<InvalidOperationException>(() => timedOut)).Message);

        var reads = _key.Reads;
        var patient = Task.Run(() => Build(options => (options.StartupTimeout, options.ReloadsOnChange) = (TimeSpan.FromDays(1), false)));
        await UntilAsync(() => _key.Reads > reads + 2);
        _key.Write("""{"A":1}""");
        _key.FailWith(0);
        await UntilAsync(() => patient.IsCompleted);
        Assert.Equal("1", (await patient)["A"]);

        IConfigurationRoot Build(Action<DaprDynamoConfigurationOptions> configure) =>
            new ConfigurationBuilder().AddDaprDynamo(_client, Key, configure).Build();
    }

    [Fact]
    public async Task Reload_and_new_sources_keep_one_loop_and_disposal_ends_it()
    {
        Load("""{"A":1}""");
        ((IConfigurationRoot)_configuration).Reload();
        _key.FailWith(401);
        _configuration.Sources.Insert(0, new MemoryConfigurationSource());
        Assert.Equal("1", _configuration["A"]);
        _key.FailWith(0);

        _key.Write("""{"A":2}""");
        await UntilAsync(() => _configuration["A"] == "2");
        await WaitForPollsAsync(3);
        await Poll.UntilAsync(() => _key.OpenPolls > 0, () => "No poll is open.");
        Assert.Equal(1, _key.OpenPolls);

        _configuration.Dispose();
        await Poll.UntilAsync(() => _key.OpenPolls == 0, () => "The poll is still open.");
    }

    [Fact]
    public void Source_that_does_not_follow_is_read_again_by_a_reload()
    {
        Load("""{"A":1}""", options => options.ReloadsOnChange = false);
        _key.Write("""{"A":2}""");
        Assert.Equal("1", _configuration["A"]);

        ((IConfigurationRoot)_configuration).Reload();

        Assert.Equal(("2", 0), (_configuration["A"], _key.Polls));
    }

    [Fact]
    public void Invalid_arguments_throw_at_the_call()
    {
        var builder = new ConfigurationBuilder();

        Assert.ThrowsAny<ArgumentException>(() => builder.AddDaprDynamo(_client, ""));
        Assert.ThrowsAny<ArgumentException>(() => builder.AddDaprDynamo(_client, Key, options => options.StartupTimeout = TimeSpan.Zero));
        Assert.ThrowsAny<ArgumentException>(() => builder.AddDaprDynamo(_client, Key, options => options.ConfigureClient = _ => { }));
    }

    private void Load(string siblings, Action<DaprDynamoConfigurationOptions>? configure = null)
    {
        _key.Write(siblings);
        _configuration.AddDaprDynamo(_client, Key, configure);
        ChangeToken.OnChange(((IConfiguration)_configuration).GetReloadToken, () => Interlocked.Increment(ref _reloads));
    }

    private Task WaitForPollsAsync(int count)
    {
        var target = _key.Polls + count;
        return UntilAsync(() => _key.Polls >= target, stepSeconds: 15);
    }

    private Task UntilAsync(Func<bool> condition, int stepSeconds = 1) => Poll.UntilAsync(
        () =>
        {
            _time.Advance(TimeSpan.FromSeconds(stepSeconds));
            return condition();
        },
        () => $"{_key.Reads} reads, {_key.Polls} polls, {_reloads} reloads. {string.Join(' ', _logger.Warnings())}");

    /// <summary>Serves strong reads and long polls of one key.</summary>
    private sealed class ScriptedKey(TimeProvider time) : HttpMessageHandler
    {
        private readonly ConcurrentQueue<string> _versions = new([""]);
        private volatile TaskCompletionSource _changed = new();
        private volatile int _failureStatus;
        private int _reads;
        private int _polls;
        private int _openPolls;

        internal int Reads => _reads;

        internal int Polls => _polls;

        internal int OpenPolls => _openPolls;

        /// <summary>An old value that every poll reports at once.</summary>
        internal string? StalePoll { get; set; }

        /// <param name="siblings">The values, separated by commas; empty to delete the key.</param>
        internal void Write(string siblings)
        {
            _versions.Enqueue(siblings);
            EndPolls();
        }

        /// <param name="status">The status of all responses; 0 for none.</param>
        internal void FailWith(int status)
        {
            _failureStatus = status;
            EndPolls();
        }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.Query.Contains("consistency=strong", StringComparison.Ordinal))
            {
                var response = Respond();
                Interlocked.Increment(ref _reads);
                return response;
            }

            Interlocked.Increment(ref _polls);
            var (changed, known) = (_changed.Task, request.Headers.IfNoneMatch.SingleOrDefault()?.Tag);
            if (StalePoll is not null)
            {
                return ResponseOf(StalePoll, version: 0);
            }

            if (_failureStatus == 0 && Respond().Headers.ETag?.Tag == known)
            {
                Interlocked.Increment(ref _openPolls);
                await changed.WaitAsync(TimeSpan.FromSeconds(30), time, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Interlocked.Decrement(ref _openPolls);
            }

            var current = Respond();
            return known is not null && current.Headers.ETag?.Tag == known ? new(HttpStatusCode.NotModified) : current;
        }

        private static HttpResponseMessage ResponseOf(string siblings, int version)
        {
            var response = StubHandler.Json($"{{\"value\":[{siblings}],\"clock\":\"c\"}}");
            response.Headers.ETag = new($"\"{version}\"");
            return response;
        }

        private HttpResponseMessage Respond() => (_failureStatus, _versions.ToArray()) switch
        {
            (401, _) => ScriptedNodes.Problem(401, ProblemTypes.Unauthorized),
            (503, _) => ScriptedNodes.Problem(503, ProblemTypes.NotServing),
            (_, [.., ""]) => ScriptedNodes.Problem(404, ProblemTypes.NotFound),
            (_, var versions) => ResponseOf(versions[^1], versions.Length),
        };

        private void EndPolls() => Interlocked.Exchange(ref _changed, new()).SetResult();
    }
}
