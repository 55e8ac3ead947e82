using DaprDynamo.Client;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Two clusters of one node each. The second stands for the cluster that replaces a lost one.</summary>
public sealed class TwoClusters : IAsyncLifetime
{
    internal TestNode First { get; private set; } = null!;

    internal TestNode Second { get; private set; } = null!;

    internal DaprDynamoClient FirstClient => BackupRestoreTests.Clusters.ClientOf(First.Http, First.Address);

    internal DaprDynamoClient SecondClient => BackupRestoreTests.Clusters.ClientOf(Second.Http, Second.Address);

    public async ValueTask InitializeAsync()
    {
        First = await TestNode.StartAsync();
        Second = await TestNode.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await First.DisposeAsync();
        await Second.DisposeAsync();
    }
}
