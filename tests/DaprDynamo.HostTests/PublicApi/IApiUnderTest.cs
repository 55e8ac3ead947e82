namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// A host that serves the public API. The contract tests depend only on this interface, so the same tests run against a node, the portal's
/// proxy and a Dapr sidecar. Each target has one implementation, and one subclass of each contract test class.
/// </summary>
public interface IApiUnderTest
{
    /// <summary>A client that calls the API over HTTP.</summary>
    KeyApi Api { get; }

    /// <summary>Returns the most recent log lines of the hosts behind the API.</summary>
    string Output();
}
