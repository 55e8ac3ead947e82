using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>
/// Selects the transport between nodes in the cluster tests. Each test has one default transport, because running all tests on both takes
/// minutes. Set <c>DYNAMO_TEST_TRANSPORT</c> to <c>direct</c> or <c>dapr</c> to override the defaults.
/// </summary>
internal static class TestedTransport
{
    private const string Variable = "DYNAMO_TEST_TRANSPORT";

    /// <summary>Returns whether nodes communicate through Dapr sidecars.</summary>
    /// <param name="defaultValue">The result if the environment variable is not set.</param>
    internal static bool IsDapr(bool defaultValue) => Environment.GetEnvironmentVariable(Variable) switch
    {
        null or "" => defaultValue,
        "direct" => false,
        "dapr" => true,
        var other => throw new InvalidOperationException($"{Variable} is '{other}'; it can be 'direct' or 'dapr'."),
    };

    /// <summary>Skips the test if it uses the Dapr transport and Consul is not installed.</summary>
    internal static void Require(bool isDapr)
    {
        if (isDapr)
        {
            Needs.Consul();
        }
    }
}
