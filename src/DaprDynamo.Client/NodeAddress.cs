namespace DaprDynamo.Client;

/// <summary>The name and address of a node.</summary>
/// <param name="Name">The name to use in messages: the node's ID, or its address if the ID is not known.</param>
/// <param name="Uri">The node's URL. With Dapr, the host is the node's app ID.</param>
public sealed record NodeAddress(string Name, Uri Uri);
