using System.Globalization;
using System.Text.RegularExpressions;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>The child process of <see cref="FileFaultTests"/>. It prints each violation, and exits with 1 if there is any.</summary>
internal static partial class FaultSweep
{
    private const int MaxOperationCount = 2000;

    /// <summary>The scenarios by name. Each gets the address of a node that has keys.</summary>
    public static readonly Dictionary<string, Func<Uri, FaultScenario>> Scenarios = new(StringComparer.Ordinal)
    {
        ["backup"] = node => new ToolScenario(node, ["backup", "FOLDER/saved"], ["backup", "FOLDER/saved"]),
        ["lenient-backup"] = node =>
            new ToolScenario(node, ["backup", "FOLDER/saved"], ["backup", "FOLDER/saved", "--allow-inconsistent"]),
        ["narrower-backup"] = node => new ToolScenario(node, ["backup", "FOLDER/saved"], ["backup", "FOLDER/saved", "--prefix", "k"])
        {
            KeepsEarlierFile = true,
        },
        ["backup-onto-other-file"] = node => new ToolScenario(node, ["export", "FOLDER/a.jsonl"], ["backup", "FOLDER/a.jsonl"])
        {
            IsRejected = true,
        },
        ["dated-backup"] = node => new ToolScenario(node, ["backup", "FOLDER"], ["backup", "FOLDER", "--keep", "1"]),
        ["append-increment"] = _ => new ChainScenario(ChainStep.Append),
        ["read-chain"] = _ => new ChainScenario(ChainStep.Read),
        ["prune-chain"] = _ => new ChainScenario(ChainStep.Prune),
        ["export"] = node => new ToolScenario(node, ["backup", "FOLDER/a.jsonl"], ["export", "FOLDER/a.jsonl", "--overwrite"]),
        ["export-onto-other-file"] = node => new ToolScenario(node, ["backup", "FOLDER/a.jsonl"], ["export", "FOLDER/a.jsonl"])
        {
            IsRejected = true,
        },
        ["first-start"] = _ => new NodeStartScenario(PreviousRun.None),
        ["start-after-stop"] = _ => new NodeStartScenario(PreviousRun.Stopped),
        ["start-after-crash"] = _ => new NodeStartScenario(PreviousRun.Killed),
        ["running-store"] = _ => new RunningStoreScenario(),
        ["tool-settings"] = _ => new SettingsScenario(),
        ["portal-history"] = _ => new HistoryScenario(),
    };

    /// <summary>Usage: ERRNO IS_LASTING SCENARIO...</summary>
    internal static async Task<int> RunAsync(string[] arguments)
    {
        var error = int.Parse(arguments[0], CultureInfo.InvariantCulture);
        var isLasting = bool.Parse(arguments[1]);
        await using var node = await TestNode.StartAsync();
        await node.WaitUntilReadyAsync();
        await SampleKeys.WriteAsync(node);
        var violationCount = 0;
        foreach (var name in arguments[2..])
        {
            violationCount += await SweepAsync(name, Scenarios[name](node.Address), error, isLasting);
        }

        return violationCount == 0 ? 0 : 1;
    }

    internal static void Copy(string source, string target)
    {
        foreach (var file in Directory.GetFiles(source))
        {
            File.Copy(file, Path.Combine(target, Path.GetFileName(file)));
        }
    }

    /// <returns>The number of violations.</returns>
    private static async Task<int> SweepAsync(string name, FaultScenario scenario, int error, bool isLasting)
    {
        using var template = new TempFolder();
        await scenario.PrepareAsync(template.Path);
        var violationCount = 0;
        for (var number = 1; number < MaxOperationCount; number++)
        {
            using var folder = new TempFolder();
            Copy(template.Path, folder.Path);
            var faults = new FaultInjector(folder.Path, number, error, isLasting);
            var failure = await Record.ExceptionAsync(async () => Check(scenario, await scenario.RunAsync(folder.Path, faults), faults));
            if (failure is not null)
            {
                violationCount++;
                Console.WriteLine($"{name}, {number}, {faults.FailedOperation}: {failure.Message.ReplaceLineEndings(" ")}");
            }

            if (faults.FailedOperation.Length == 0)
            {
                Assert.True(number > 1, $"The injector saw no operation of {name}.");
                Console.WriteLine($"{name}: {number - 1} operations, {violationCount} violations");
                return violationCount;
            }
        }

        throw new InvalidOperationException($"{name} has more than {MaxOperationCount} operations.");
    }

    private static void Check(FaultScenario scenario, FaultOutcome outcome, FaultInjector faults)
    {
        Assert.False(AdviceToDelete().IsMatch(outcome.Messages), $"Advises deleting data: {outcome.Messages}");
        if (faults.FailedOperation.Length == 0)
        {
            Assert.True(outcome.IsSuccess != scenario is ToolScenario { IsRejected: true }, $"Without a fault: {outcome}");
            return;
        }

        var isDispensable = Regex.IsMatch(faults.FailedOperation, scenario.DispensableOperations, RegexOptions.None, TestTimeout.Max);
        Assert.True(!outcome.IsSuccess || isDispensable || faults.IsExpectedError, $"Reports success: {outcome.Messages}");
    }

    // The tool's advice for a file that really is no backup is not about a fault.
    [GeneratedRegex(@"(?<!is not a backup\. )\b(delete|empty) (it|its|this|the)\b|is (corrupt:|damaged)", RegexOptions.IgnoreCase)]
    private static partial Regex AdviceToDelete();
}
