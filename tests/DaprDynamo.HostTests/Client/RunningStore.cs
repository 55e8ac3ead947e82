using DaprDynamo.Client;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>A real single-node cluster in this process, shared by the tests of one class.</summary>
public sealed class RunningStore : IAsyncLifetime
{
    private TestNode? _node;

    internal Uri Address => _node!.Address;

    internal DaprDynamoClient Client(HttpMessageHandler? handler = null) =>
        new(handler is null ? TestHttp.Create() : new HttpClient(handler), LongTimeouts.Client with { BaseAddress = Address });

    public async ValueTask InitializeAsync() =>
        _node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "" });

    public async ValueTask DisposeAsync() => await _node!.DisposeAsync();
}
