using DaprDynamo.Client;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>Three nodes, and a state store whose component is initialized for them. Each test uses keys of its own.</summary>
public sealed class StateStoreFixture : IAsyncLifetime
{
    internal const string Collection = "state store";

    private readonly TempFolder _folder = new();
    private TestCluster? _cluster;
    private TestStateStore? _store;
    private ChildProcess? _nativeStore;
    private FakeSidecar? _sidecar;
    private FakeSidecar? _packingSidecar;

    internal FakeSidecar Sidecar => _sidecar!;

    /// <summary>The sidecar of a second component, which packs new workflows.</summary>
    internal FakeSidecar PackingSidecar => _packingSidecar!;

    internal Uri NodeAddress => AddressOf(1);

    internal Uri AddressOf(int number) => _cluster![number].Address;

    /// <summary>Returns a client that bypasses the state store.</summary>
    internal DaprDynamoClient ClientOfNode(int number) =>
        new(_cluster!.Http, LongTimeouts.Client with { BaseAddress = _cluster[number].Address });

    public async ValueTask InitializeAsync()
    {
        if (NativePrograms.Folder is null)
        {
            _store = await TestStateStore.StartAsync(_folder.Path);
        }
        else
        {
            _nativeStore = await StateStoreProcess.StartAsync(_folder.Path);
        }

        _cluster = await TestCluster.StartAsync(3);
        _sidecar = new(Path.Combine(_folder.Path, "daprdynamo.sock"), "statestore");
        await _sidecar.InitAsync(NodeAddress);
        _packingSidecar = new(Path.Combine(_folder.Path, "daprdynamo.sock"), "packing");
        await _packingSidecar.InitForWorkflowsAsync(NodeAddress, "packed");
    }

    public async ValueTask DisposeAsync()
    {
        _sidecar?.Dispose();
        _packingSidecar?.Dispose();
        await (_store?.DisposeAsync() ?? default);
        await (_nativeStore?.DisposeAsync() ?? default);
        await (_cluster?.DisposeAsync() ?? default);
        _folder.Dispose();
    }
}

/// <summary>Lets the test classes of the state store share one cluster.</summary>
[CollectionDefinition(StateStoreFixture.Collection)]
public sealed class StateStoreCollection : ICollectionFixture<StateStoreFixture>;
