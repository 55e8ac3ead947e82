using Dapr.Actors;
using Dapr.Actors.Client;
using Dapr.Actors.Runtime;

namespace DaprDynamo.CartSample;

/// <summary>Counts the sales of one item, whose name is the actor's ID.</summary>
public interface ISalesActor : IActor
{
    /// <summary>Adds the quantity of an order.</summary>
    /// <returns>False if the order was already counted.</returns>
    Task<bool> TryRecordAsync(string orderId, int quantity);

    /// <summary>Returns the quantity of all orders.</summary>
    Task<int> GetTotalAsync();
}

internal sealed class SalesActor(ActorHost host) : Actor(host), ISalesActor
{
    private const string Total = "total";

    public async Task<bool> TryRecordAsync(string orderId, int quantity)
    {
        // Dapr can repeat an activity after a crash. It saves both keys in one transaction, so each order is still counted exactly once.
        var isNew = await StateManager.TryAddStateAsync($"order-{orderId}", quantity);
        if (isNew)
        {
            await StateManager.SetStateAsync(Total, await GetTotalAsync() + quantity);
        }

        return isNew;
    }

    public async Task<int> GetTotalAsync() => (await StateManager.TryGetStateAsync<int>(Total)).Value;

    internal static ISalesActor Of(string item) => ActorProxy.Create<ISalesActor>(new(item), nameof(SalesActor));
}
