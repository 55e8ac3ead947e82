namespace DaprDynamo.Transport.Discovery;

/// <summary>Consul is unreachable, rejected a request or sent an invalid response, or its settings are invalid.</summary>
public sealed class ConsulException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">The message for the operator.</param>
    public ConsulException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with its cause.</summary>
    /// <param name="message">The message for the operator.</param>
    public ConsulException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
