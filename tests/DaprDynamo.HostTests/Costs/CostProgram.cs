using DaprDynamo.TestKit.Processes;
using Xunit;
using Xunit.Runner.InProc.SystemConsole;

namespace DaprDynamo.HostTests.Costs;

/// <summary>
/// Measures all costs in a process of its own. Allocations and SQLite's file access can be counted only for a whole process, so other tests
/// must not share it.
/// </summary>
internal static class CostProgram
{
    private static readonly Dictionary<string, string> RuntimeSettings = new(StringComparer.Ordinal)
    {
        // Optimized machine code allocates less, and tiered compilation would switch to it at an unpredictable moment.
        ["DOTNET_TieredCompilation"] = "0",

        // The sizes of pools and the number of reader threads follow the number of processors.
        ["DOTNET_PROCESSOR_COUNT"] = "2",
        ["DOTNET_gcServer"] = "0",
    };

    internal static async Task<IReadOnlyList<CostRow>> MeasureInChildProcessAsync()
    {
        using var folder = new TempFolder();
        var resultFile = Path.Combine(folder.Path, "costs.txt");
        var assemblyFile = typeof(CostProgram).Assembly.Location;
        string[] arguments = [nameof(CostProgram), resultFile];
        await using var child = ChildProcess.Start("The cost measurement", assemblyFile, arguments, folder.Path, RuntimeSettings);
        var exitCode = await child.WaitForExitAsync(TestTimeout.LongWork);
        Assert.True(exitCode == 0, $"The operation after the last one in this table could not be measured:\n{child.Output}");
        return CostTable.Parse(await File.ReadAllLinesAsync(resultFile));
    }

    private static async Task<int> Main(string[] arguments) =>
        arguments is [nameof(CostProgram), var resultFile] ? Measure(resultFile) : await ConsoleRunner.Run(arguments);

    private static int Measure(string resultFile)
    {
        try
        {
            File.WriteAllLines(resultFile, CostTable.Format(MeasureAll()));
            return 0;
        }
        catch (Exception failure)
        {
            Console.Error.WriteLine(failure);
            return 1;
        }
    }

    private static List<CostRow> MeasureAll()
    {
        var meter = new CostMeter();
        var operations = new OperationScenarios(new MeteredCluster(meter), meter);
        var rows = new List<CostRow>();
        Console.WriteLine(CostTable.Header);
        foreach (var row in operations.Measure().Concat(FlushScenario.Measure(meter)).Concat(HotPathSteps.Measure()))
        {
            // Print each row immediately, so that the output shows which operation failed or hangs.
            Console.WriteLine(CostTable.Format(row));
            rows.Add(row);
        }

        return rows;
    }
}
