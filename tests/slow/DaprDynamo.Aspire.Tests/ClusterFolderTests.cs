using System.Net;
using System.Net.Sockets;
using Aspire.Hosting;
using DaprDynamo.Aspire.Hosting;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.Aspire.Tests;

/// <summary>Tests how an app host reuses the ports and data folders of its previous run.</summary>
public sealed class ClusterFolderTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private ClusterFolder Folder => new(Path.Combine(_folder.Path, "store"));

    [Fact]
    public void Node_keeps_its_port_as_long_as_it_is_free()
    {
        var port = Folder.GetOrAssignPort("store-1");
        Assert.Equal(port, Folder.GetOrAssignPort("store-1"));

        using var other = new TcpListener(IPAddress.Loopback, port);
        other.Start();
        Assert.NotEqual(port, Folder.GetOrAssignPort("store-1"));
    }

    [Fact]
    public void Data_folder_of_a_node_that_is_no_longer_configured_is_rejected()
    {
        Folder.ThrowIfNodeWithDataIsOmitted(["store-1"]);
        Directory.CreateDirectory(Folder.NodeDirectory("store-1"));
        Directory.CreateDirectory(Folder.NodeDirectory("store-2"));
        Directory.CreateDirectory(Folder.PortalDirectory);

        Folder.ThrowIfNodeWithDataIsOmitted(["store-1", "store-2", "store-3"]);
        Assert.Contains(
            ": store-2.",
            Assert.Throws<DistributedApplicationException>(() => Folder.ThrowIfNodeWithDataIsOmitted(["store-1"])).Message,
            StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();
}
