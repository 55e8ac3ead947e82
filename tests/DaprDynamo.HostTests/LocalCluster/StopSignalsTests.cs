using System.Runtime.InteropServices;
using DaprDynamo.LocalCluster;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.LocalCluster;

public sealed class StopSignalsTests
{
    [Theory]
    [InlineData(PosixSignal.SIGINT, false, false)]
    [InlineData(PosixSignal.SIGTERM, false, true)]
    [InlineData(PosixSignal.SIGTERM, true, false)]
    public void Second_signal_ends_the_process_unless_it_is_a_prompt_SIGTERM(PosixSignal signal, bool isLate, bool continuesShutdown)
    {
        var time = new FakeTimeProvider();
        using var signals = new StopSignals(time);
        var first = new PosixSignalContext(signal);
        var second = new PosixSignalContext(signal);

        signals.OnSignal(first);
        time.Advance(isLate ? StopSignals.DuplicateWindow : StopSignals.DuplicateWindow / 2);
        signals.OnSignal(second);

        Assert.Equal((true, true, continuesShutdown), (signals.Token.IsCancellationRequested, first.Cancel, second.Cancel));
    }
}
