using DaprDynamo.LocalCluster.Commands;
using Xunit;

namespace DaprDynamo.HostTests.LocalCluster;

/// <summary>
/// Checks that the sample commands that the tool prints refer to the token's environment variable in the syntax of the user's shell.
/// <c>LocalClusterTests</c> runs the commands for sh.
/// </summary>
public class SampleRequestsTests
{
    private static readonly SampleRequests Requests = new("http://127.0.0.1:5081", "http://127.0.0.1:5085", "Dynamo__ApiToken");

    [Fact]
    public void Commands_for_a_POSIX_shell_read_the_token_from_the_environment() => Assert.All(
        Requests.ForPosixShell(),
        command => Assert.Contains("-H \"Authorization: Bearer $Dynamo__ApiToken\"", command, StringComparison.Ordinal));

    [Fact]
    public void Commands_for_PowerShell_read_the_token_from_the_environment()
    {
        const string headers = """-Headers @{ Authorization = "Bearer $env:Dynamo__ApiToken" }""";
        const string body = """'{"value":"world"}'""";

        Assert.Equal(
            [
                $"Invoke-RestMethod -Method Post http://127.0.0.1:5081/v1/hello -ContentType application/json {headers} -Body {body}",
                $"Invoke-RestMethod http://127.0.0.1:5085/v1/hello {headers}",
            ],
            Requests.ForPowerShell());
    }
}
