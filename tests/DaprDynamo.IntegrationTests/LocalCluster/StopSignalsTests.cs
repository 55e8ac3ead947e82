using System.Runtime.InteropServices;
using DaprDynamo.LocalCluster;
using Xunit;

namespace DaprDynamo.IntegrationTests.LocalCluster;

public sealed class StopSignalsTests
{
    [Theory]
    [InlineData(PosixSignal.SIGINT, false)]
    [InlineData(PosixSignal.SIGTERM, true)]
    public void Second_Ctrl_C_ends_the_process_but_a_second_SIGTERM_does_not(PosixSignal signal, bool continuesShutdown)
    {
        using var signals = new StopSignals();
        var first = new PosixSignalContext(signal);
        var second = new PosixSignalContext(signal);

        signals.OnSignal(first);
        signals.OnSignal(second);

        Assert.Equal((true, true, continuesShutdown), (signals.Token.IsCancellationRequested, first.Cancel, second.Cancel));
    }
}
