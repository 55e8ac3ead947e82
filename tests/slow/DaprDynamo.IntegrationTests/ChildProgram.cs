using DaprDynamo.IntegrationTests.Platforms;
using DaprDynamo.IntegrationTests.Storage.FileFaults;
using Xunit.Runner.InProc.SystemConsole;

namespace DaprDynamo.IntegrationTests;

/// <summary>The entry point of the test runner, and of code that needs its own process, such as one with a preloaded library.</summary>
internal static class ChildProgram
{
    public static Task<int> Main(string[] arguments) => arguments switch
    {
        [nameof(FaultSweep), .. var rest] => FaultSweep.RunAsync(rest),
        [nameof(LocalhostScenarios), var name] => LocalhostScenarios.RunAsync(name),
        _ => ConsoleRunner.Run(arguments),
    };
}
