using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Xunit;

namespace DaprDynamo.Aspire.Tests;

/// <summary>Tests an app host in publish mode, which describes the application without running it.</summary>
public sealed class PublishTests
{
    [Fact]
    public void Publish_mode_uses_an_external_connection_string_and_adds_no_executables()
    {
        var builder = DistributedApplication.CreateBuilder(["--publisher", "manifest", "--output-path", "unused"]);

        var store = builder.AddDaprDynamo("store").WithNodes(3).WithDataVolume().Resource;

        Assert.Equal("{store-connection.value}", store.ConnectionStringExpression.ValueExpression);
        Assert.Empty(builder.Resources.OfType<ExecutableResource>());
    }
}
