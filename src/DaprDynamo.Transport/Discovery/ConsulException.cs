namespace DaprDynamo.Transport.Discovery;

/// <summary>Consul is unreachable, rejected a request or sent an invalid response, or its settings are invalid.</summary>
/// <param name="message">The message for the operator.</param>
public sealed class ConsulException(string message, Exception? innerException = null) : Exception(message, innerException);
