using System.Globalization;
using System.Net.Sockets;
using DaprDynamo.StateStore.Protocol;
using Google.Protobuf;
using Google.Rpc;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Xunit;
using StateStoreClient = DaprDynamo.StateStore.Protocol.StateStore.StateStoreClient;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>Calls the state store as a Dapr sidecar does: on one connection, with the component's name and a 4 MiB limit.</summary>
internal sealed class FakeSidecar : IDisposable
{
    private readonly TransactionalStateStore.TransactionalStateStoreClient _transactions;

    internal FakeSidecar(string socketPath, string component)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancellationToken) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        Channel = GrpcChannel.ForAddress(
            "http://localhost", new() { HttpHandler = handler, DisposeHttpClient = true, MaxReceiveMessageSize = 4 * 1024 * 1024 });
        var invoker = Channel.Intercept(_ => new Metadata { { "x-component-instance", component } });
        Grpc = new(invoker);
        Limits = new(invoker);
        _transactions = new(invoker);
    }

    internal GrpcChannel Channel { get; }

    internal StateStoreClient Grpc { get; }

    internal TransactionalStoreMultiMaxSize.TransactionalStoreMultiMaxSizeClient Limits { get; }

    internal static string NewKey() => $"shop||{Guid.NewGuid():N}";

    internal static SetRequest Set(string key, string value, string? etag = null, string? ttl = null, bool firstWrite = false)
    {
        var request = new SetRequest
        {
            Key = key,
            Value = ByteString.CopyFromUtf8(value),
            Etag = etag is null ? null : new() { Text = etag },
            Options = new() { Concurrency = firstWrite ? Concurrency.FirstWrite : Concurrency.Unspecified },
        };
        if (ttl is not null)
        {
            request.Metadata["ttlInSeconds"] = ttl;
        }

        return request;
    }

    internal static DeleteRequest Delete(string key, string? etag = null) =>
        new() { Key = key, Etag = etag is null ? null : new() { Text = etag } };

    /// <summary>Asserts that a call fails in the form that the sidecar recognizes as an ETag error, and returns the message.</summary>
    internal static async Task<string> AssertETagErrorAsync(Task call, StatusCode code = StatusCode.FailedPrecondition)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal(code, error.StatusCode);
        var violation = Assert.Single(Assert.Single(error.GetRpcStatus()!.Details).Unpack<BadRequest>().FieldViolations);
        Assert.Equal("etag", violation.Field);
        return violation.Description;
    }

    /// <summary>Asserts that a call fails with an error that the sidecar reports with the given HTTP status.</summary>
    internal static async Task AssertFailsAsync(Task call, int status, string text)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Contains(text, error.Status.Detail, StringComparison.Ordinal);
        var metadata = Assert.Single(error.GetRpcStatus()!.Details).Unpack<ErrorInfo>().Metadata;
        Assert.Equal(("true", status), (metadata["kit_error"], int.Parse(metadata["http_code"], CultureInfo.InvariantCulture)));
    }

    internal static async Task AssertInitFailsAsync(Task init, StatusCode code, string text)
    {
        var status = (await Assert.ThrowsAsync<RpcException>(() => init)).Status;
        Assert.Contains(text, status.Detail, StringComparison.Ordinal);
        Assert.Equal(code, status.StatusCode);
    }

    internal Task InitAsync(Uri node, string? apiToken = null) => InitAsync([node], apiToken);

    internal async Task InitAsync(IEnumerable<Uri> nodes, string? apiToken = null) => await Grpc.InitAsync(
        new() { Metadata = new() { Entries = { ["nodes"] = string.Join(',', nodes), ["apiToken"] = apiToken ?? "" } } });

    /// <param name="layout">The value of <c>workflowLayout</c>.</param>
    internal async Task InitForWorkflowsAsync(Uri node, string layout) => await Grpc.InitAsync(
        new() { Metadata = new() { Entries = { ["nodes"] = $"{node}", ["actorStateStore"] = "true", ["workflowLayout"] = layout } } });

    internal async Task<GetResponse> GetAsync(string key, Consistency consistency = Consistency.Unspecified) =>
        await Grpc.GetAsync(new() { Key = key, Consistency = consistency });

    /// <summary>Returns a key's value as text; null if it has none.</summary>
    internal async Task<string?> ReadAsync(string key) =>
        await GetAsync(key) is { Etag: not null } found ? found.Value.ToStringUtf8() : null;

    internal async Task<string> ETagOfAsync(string key) => (await GetAsync(key)).Etag.Text;

    internal async Task SetAsync(string key, string value, string? etag = null, string? ttl = null, bool firstWrite = false) =>
        await Grpc.SetAsync(Set(key, value, etag, ttl, firstWrite));

    internal async Task DeleteAsync(string key, string? etag = null) => await Grpc.DeleteAsync(Delete(key, etag));

    internal async Task<IReadOnlyList<BulkGetItem>> BulkGetAsync(params IEnumerable<string> keys) =>
        (await Grpc.BulkGetAsync(new() { Items = { keys.Select(key => new GetRequest { Key = key }) } })).Items;

    internal async Task BulkSetAsync(params IEnumerable<SetRequest> items) => await Grpc.BulkSetAsync(new() { Items = { items } });

    internal async Task BulkDeleteAsync(params IEnumerable<DeleteRequest> items) => await Grpc.BulkDeleteAsync(new() { Items = { items } });

    /// <summary>Sends a transaction of <see cref="SetRequest"/> and <see cref="DeleteRequest"/> messages.</summary>
    internal Task TransactAsync(params IEnumerable<IMessage> operations) => TransactAsync(default(CallOptions), operations);

    internal async Task TransactAsync(CallOptions options, params IEnumerable<IMessage> operations) =>
        await _transactions.TransactAsync(new() { Operations = { operations.Select(ToOperation) } }, options);

    public void Dispose() => Channel.Dispose();

    private static TransactOperation ToOperation(IMessage request) =>
        request is SetRequest set ? new() { Set = set } : new() { Delete = request as DeleteRequest };
}
