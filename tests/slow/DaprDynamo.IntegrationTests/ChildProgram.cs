using DaprDynamo.IntegrationTests.Platforms;
using DaprDynamo.IntegrationTests.Storage.FileFaults;

namespace DaprDynamo.IntegrationTests;

/// <summary>The entry point for tests whose code needs a process of its own, such as one with a preloaded library.</summary>
internal static class ChildProgram
{
    public static Task<int> Main(string[] arguments) => arguments switch
    {
        [nameof(FaultSweep), .. var rest] => FaultSweep.RunAsync(rest),
        [nameof(LocalhostScenarios), var name] => LocalhostScenarios.RunAsync(name),
        _ => throw new ArgumentException("Run these tests with 'dotnet test'.", nameof(arguments)),
    };
}
