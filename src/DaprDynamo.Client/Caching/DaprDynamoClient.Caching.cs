namespace DaprDynamo.Client;

/// <content>Internal access to the store, for the distributed cache and the data-protection keys.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>Carries requests whose JSON is written and read by hand: what an application does to <see cref="Json"/> must not change what is stored.</summary>
    internal KeyConnection Store => _store;
}
