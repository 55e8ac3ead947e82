namespace DaprDynamo.Client;

/// <summary>The name and address of a node.</summary>
/// <param name="Name">The name to use in messages: the node's id, or its address if the id is not known.</param>
/// <param name="Uri">The node's URL. With Dapr, the host is the node's app id.</param>
public sealed record NodeAddress(string Name, Uri Uri);
