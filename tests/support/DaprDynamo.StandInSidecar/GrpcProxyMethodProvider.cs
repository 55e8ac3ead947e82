using Grpc.AspNetCore.Server.Model;
using Grpc.Core;

namespace DaprDynamo.StandInSidecar;

/// <summary>Routes every gRPC method outside Dapr's own API to the proxy, which forwards its messages as opaque bytes.</summary>
internal sealed class GrpcProxyMethodProvider : IServiceMethodProvider<GrpcProxy>
{
    private static readonly Marshaller<byte[]> RawBytes = Marshallers.Create(static (byte[] message) => message, static bytes => bytes);

    /// <summary>
    /// Creates a method descriptor from a full name, <c>/package.Service/Method</c>. Every method is treated as bidirectional streaming,
    /// because a unary call is just a stream of one message in each direction.
    /// </summary>
    internal static Method<byte[], byte[]> Of(string fullName)
    {
        var end = fullName.LastIndexOf('/');
        return new Method<byte[], byte[]>(MethodType.DuplexStreaming, fullName[1..end], fullName[(end + 1)..], RawBytes, RawBytes);
    }

    /// <summary>
    /// Registers a catch-all method. A gRPC method's name is also its route, so a name with route parameters matches any call.
    /// </summary>
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GrpcProxy> context) => context.AddDuplexStreamingMethod(
        Of("/{service}/{method}"), [], static (proxy, requests, responses, call) => proxy.ForwardAsync(requests, responses, call));
}
