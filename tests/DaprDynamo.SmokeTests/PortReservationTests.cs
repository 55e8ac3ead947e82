using System.Globalization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;
using Xunit;
using Xunit.Runner.InProc.SystemConsole;

namespace DaprDynamo.SmokeTests;

public sealed class PortReservationTests
{
    private const string HoldPort = "hold-port";

    /// <summary>The entry point of the test runner, and of the other process that the first test starts.</summary>
    internal static async Task<int> Main(string[] arguments)
    {
        if (arguments is not [HoldPort])
        {
            return await ConsoleRunner.Run(arguments);
        }

        Console.WriteLine($"{LoopbackPorts.FindFreeRange(1)} is reserved");
        Thread.Sleep(TestTimeout.LongWork);
        return 0;
    }

    [Fact]
    public async Task Port_of_another_process_is_reserved_until_that_process_is_killed()
    {
        using var folder = new TempFolder();
        await using var other = ChildProcess.Start("port holder", "DaprDynamo.SmokeTests.dll", [HoldPort], folder.Path);
        await Artifact.WaitForOutputAsync(other, "is reserved");
        var port = int.Parse(other.Output.ToString().Split(' ')[0], CultureInfo.InvariantCulture);

        using var whileRunning = LoopbackPorts.TryReserveBlock(port);
        await other.KillAsync();
        using var afterCrash = LoopbackPorts.TryReserveBlock(port);

        Assert.Null(whileRunning);
        Assert.NotNull(afterCrash);
    }

    [Fact]
    public void Unbound_ports_and_their_peer_ports_are_never_returned_twice()
    {
        var ports = Enumerable.Range(0, 40).AsParallel().SelectMany(_ => Enumerable.Range(LoopbackPorts.FindFreeRange(7), 7)).ToList();

        Assert.Distinct(ports.Concat(ports.Select(port => port + NodeDefaults.PeerPortDistance)));
    }
}
