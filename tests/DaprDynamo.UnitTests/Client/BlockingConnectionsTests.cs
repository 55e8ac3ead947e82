using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using DaprDynamo.Client.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed class BlockingConnectionsTests
{
    private static readonly string[] LaterProtocols = ["Http2", "Http3", "KeepAlivePing"];

    // This also fails if a new version of .NET adds a setting.
    [Fact]
    public void Every_setting_of_HTTP_1_is_copied()
    {
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        using var primary = new SocketsHttpHandler
        {
            ActivityHeadersPropagator = DistributedContextPropagator.CreateNoOutputPropagator(),
            AutomaticDecompression = DecompressionMethods.GZip,
            ConnectCallback = static (_, _) => new(Stream.Null),
            Credentials = new NetworkCredential(),
            DefaultProxyCredentials = new NetworkCredential(),
            MeterFactory = services.GetRequiredService<IMeterFactory>(),
            PlaintextStreamFilter = static (_, _) => new(Stream.Null),
            Proxy = new WebProxy(),
            RequestHeaderEncodingSelector = static (_, _) => null,
            ResponseHeaderEncodingSelector = static (_, _) => null,
#pragma warning disable SYSLIB5008 // An application may use the experimental setting.
            ShouldEvictConnection = static (_, _) => Task.FromResult(false),
#pragma warning restore SYSLIB5008
        };
        var settings = typeof(SocketsHttpHandler).GetProperties()
            .Where(static setting => setting.CanWrite && !LaterProtocols.Any(setting.Name.Contains))
            .ToList();
        settings.ForEach(setting => setting.SetValue(primary, setting.GetValue(primary) switch
        {
            bool flag => !flag,
            int => 7,
            TimeSpan => TimeSpan.FromSeconds(7),
            var value => value ?? throw new InvalidOperationException($"The test does not set {setting.Name}."),
        }));

        using var copy = BlockingConnections.CreateLike(primary);

        Assert.All(settings, setting => Assert.Equal(setting.GetValue(primary), setting.GetValue(copy)));
    }
}
