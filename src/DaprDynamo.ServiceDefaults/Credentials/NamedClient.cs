namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>A request feature with the client in <c>Dynamo:Clients</c> that the request's token belongs to.</summary>
/// <param name="Name">At most 63 ASCII characters. Unlike other parts of a caller's name, it is authenticated.</param>
public sealed record NamedClient(string Name);
