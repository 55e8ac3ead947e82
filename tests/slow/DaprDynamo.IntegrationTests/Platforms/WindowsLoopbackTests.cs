using DaprDynamo.IntegrationTests.Compose;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Platforms;

/// <summary>
/// Imitates Windows, where <c>localhost</c> resolves to <c>::1</c> first, and a closed port refuses a connection only after two seconds.
/// Here it never refuses, so a program that waits for the refusal fails whatever its timeout is.
/// </summary>
[Trait("Tier", "Release")]
public sealed class WindowsLoopbackTests
{
    // A refusal is a reset with sequence number 0.
    private const string DropRefusals =
        "table inet windows { chain out { type filter hook output priority 0; tcp flags & rst == rst tcp sequence 0 drop; }; }";

    public static TheoryData<string> Scenarios => [.. LocalhostScenarios.All.Keys];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public async Task Localhost_connects_although_closed_ports_do_not_respond(string scenario)
    {
        Needs.LinuxRoot("it creates network and mount namespaces");
        Needs.Program("nft");
        using var folder = new TempFolder();
        var hosts = Path.Combine(folder.Path, "hosts");
        await File.WriteAllTextAsync(hosts, "::1 localhost\n127.0.0.1 localhost\n");
        await using var network = await NetworkNamespace.CreateAsync();
        await network.RunAsync($"nft '{DropRefusals}'");

        await using var child = network.Start(
            scenario,
            [
                "unshare", "--mount", "sh", "-c", """mount --bind "$0" /etc/hosts && exec "$@" """, hosts,
                "dotnet", "exec", typeof(ChildProgram).Assembly.Location, nameof(LocalhostScenarios), scenario,
            ]);

        Assert.True(await child.WaitForExitAsync(TestTimeout.LongWork) == 0, child.Output.ToString());
    }
}
