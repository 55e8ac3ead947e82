using DaprDynamo.Contracts.Connections;

namespace DaprDynamo.TestKit.Waiting;

/// <summary>Creates the HTTP clients of tests.</summary>
public static class TestHttp
{
    /// <summary>
    /// Creates a client that waits for <see cref="TestTimeout.Max"/>. It has no metrics, because the instruments of thousands of clients
    /// would slow down the start of every later host in the process.
    /// </summary>
    public static HttpClient Create() => new(new SocketsHttpHandler { MeterFactory = new ClosedMeters() }) { Timeout = TestTimeout.Max };
}
