using DaprDynamo.Client;
using DaprDynamo.Client.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>What a registered client does with a primary handler that the application supplies.</summary>
public sealed class PrimaryHandlerTests
{
    [Fact]
    public void Handler_that_is_set_after_the_registration_hides_the_spans_of_HttpClient()
    {
        using var own = new SocketsHttpHandler();
        var services = new ServiceCollection();
        services.AddDaprDynamoClient(static options => options.Nodes = ["http://n1"]).ConfigurePrimaryHttpMessageHandler(() => own);
        using var provider = services.BuildServiceProvider();

        provider.GetRequiredService<DaprDynamoClient>();

        Assert.IsType<CallPropagator>(own.ActivityHeadersPropagator);
    }
}
