using System.Text;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.StateStore.State;

/// <summary>Validates the keys that a sidecar sends. They are stored unchanged, with Dapr's prefix, such as <c>shop||cart-17</c>.</summary>
internal static class StateKey
{
    /// <summary>Throws if the store would reject the key.</summary>
    /// <exception cref="Grpc.Core.RpcException">The key is empty or too long.</exception>
    internal static void ThrowIfInvalid(string key)
    {
        var sizeBytes = Encoding.UTF8.GetByteCount(key);
        if (sizeBytes is 0 or > KeyApi.MaxKeySizeBytes)
        {
            throw StateErrors.InvalidRequest(
                $"A key must have 1 to {KeyApi.MaxKeySizeBytes} bytes of UTF-8, including Dapr's prefix. This one has {sizeBytes}.");
        }
    }
}
