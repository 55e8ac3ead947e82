using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.StateStore.State;

/// <summary>Validates the keys that a sidecar sends. They are stored unchanged, with Dapr's prefix, such as <c>shop||cart-17</c>.</summary>
internal static class StateKey
{
    /// <summary>Throws if the store would reject the key.</summary>
    /// <exception cref="Grpc.Core.RpcException">The key is empty or too long.</exception>
    internal static void ThrowIfInvalid(string key)
    {
        if (KeyPath.FindError(key) is { } error)
        {
            throw StateErrors.InvalidRequest($"{error} Dapr's prefix is part of the key.");
        }
    }
}
