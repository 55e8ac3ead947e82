using System.Net;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http.Logging;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>HttpClient's own log entries for a registered client. Their URLs contain keys.</summary>
public sealed class HttpLoggingTests
{
    private const string Key = "session-of-ann";

    private readonly IServiceCollection _services =
        new ServiceCollection().AddLogging(static logging => logging.AddFakeLogging().SetMinimumLevel(LogLevel.Information));

    private Func<HttpResponseMessage> _respond = static () => StubHandler.Json("""{"clock":"c"}""", HttpStatusCode.Created);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Successful_call_logs_nothing_with_service_defaults(bool areDefaultsFirst)
    {
        AddClientAndDefaults(areDefaultsFirst, static http => http.AddStandardResilienceHandler());

        Assert.Empty(await CreateAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Failed_call_logs_no_key_at_any_level(bool hasResponse)
    {
        _services.AddLogging(static logging => logging.SetMinimumLevel(LogLevel.Trace));
        _respond = () => hasResponse ? new(HttpStatusCode.BadGateway) : throw new HttpRequestException("The response ended prematurely.");
        AddClient();
        await using var provider = _services.BuildServiceProvider();

        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => provider.GetRequiredService<DaprDynamoClient>().CreateAsync(Key, 1));

        Assert.DoesNotContain(provider.GetFakeLogCollector().GetSnapshot(), NamesKey);
    }

    [Fact]
    public async Task Default_logger_can_be_restored_and_survives_a_reconfiguration()
    {
        AddClient().AddDefaultLogger();
        _services.AddDaprDynamoClient(static options => options.TimeoutMs = 60_000);

        Assert.Contains(await CreateAsync(), NamesKey);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Logger_for_all_HTTP_clients_sees_the_requests(bool areDefaultsFirst)
    {
        var logger = new RequestRecorder();
        AddClientAndDefaults(areDefaultsFirst, http => http.AddLogger(_ => logger));

        Assert.Empty(await CreateAsync());
        Assert.Equal([$"/v1/{Key}"], logger.Paths.Distinct());
    }

    [Fact]
    public async Task Other_HTTP_clients_keep_their_logs()
    {
        AddClient();
        _services.AddHttpClient("other").ConfigurePrimaryHttpMessageHandler(static () => new StubHandler());
        await using var provider = _services.BuildServiceProvider();

        using var http = provider.GetRequiredService<IHttpClientFactory>().CreateClient("other");
        using var response = await http.GetAsync(new Uri($"http://other/{Key}"));

        Assert.Contains(provider.GetFakeLogCollector().GetSnapshot(), NamesKey);
    }

    private static bool NamesKey(FakeLogRecord record) =>
        $"{record.Message} {record.Exception} {string.Join(' ', record.Scopes)}".Contains(Key, StringComparison.Ordinal);

    private IHttpClientBuilder AddClient() => _services.AddDaprDynamoClient(static options => options.BaseAddress = new Uri("http://one"))
        .ConfigurePrimaryHttpMessageHandler(() => new StubHandler(_ => _respond()));

    private void AddClientAndDefaults(bool areDefaultsFirst, Action<IHttpClientBuilder> defaults)
    {
        if (areDefaultsFirst)
        {
            _services.ConfigureHttpClientDefaults(defaults);
            AddClient();
        }
        else
        {
            AddClient();
            _services.ConfigureHttpClientDefaults(defaults);
        }
    }

    private async Task<IReadOnlyList<FakeLogRecord>> CreateAsync()
    {
        await using var provider = _services.BuildServiceProvider();
        Assert.True((await provider.GetRequiredService<DaprDynamoClient>().CreateAsync(Key, 1)).Created);
        return provider.GetFakeLogCollector().GetSnapshot();
    }

    private sealed class RequestRecorder : IHttpClientLogger
    {
        internal List<string> Paths { get; } = [];

        public object? LogRequestStart(HttpRequestMessage request) => null;

        public void LogRequestStop(object? context, HttpRequestMessage request, HttpResponseMessage response, TimeSpan elapsed) =>
            Paths.Add(request.RequestUri!.AbsolutePath);

        public void LogRequestFailed(
            object? context, HttpRequestMessage request, HttpResponseMessage? response, Exception exception, TimeSpan elapsed) =>
            Paths.Add(exception.Message);
    }
}
