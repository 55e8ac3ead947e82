using DaprDynamo.LocalCluster;
using DaprDynamo.LocalCluster.Commands;
using DaprDynamo.Tool.Output;

if (HostCommands.TryRun(args) is { } exitCode)
{
    return exitCode;
}

WindowsConsole.UseUnicode();
using var signals = new StopSignals(TimeProvider.System);
return await CommandTree.RunAsync(args, Terminal.ForCurrentProcess(), signals.Token);
