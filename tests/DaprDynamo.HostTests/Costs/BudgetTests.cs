using System.Diagnostics;
using System.Reflection;
using DaprDynamo.Cluster;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Costs;

/// <summary>Holds each kind of operation to the costs in <c>budgets.txt</c>.</summary>
public sealed class BudgetTests(ITestOutputHelper output)
{
    private const string TablePath = "tests/DaprDynamo.HostTests/Costs/budgets.txt";
    private const string UpdateCommand = "DYNAMO_ACCEPT=1 dotnet test tests/DaprDynamo.HostTests --filter BudgetTests";

    private static readonly bool IsOptimized =
        typeof(StorageNode).Assembly.GetCustomAttribute<DebuggableAttribute>() is not { IsJITOptimizerDisabled: true };

    private static readonly CostRow[] PutBudget = [new("Put", new(Messages: 2, Fsyncs: 3, WrittenBytes: 1_000, AllocatedBytes: 20_000))];

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Every_kind_of_operation_stays_within_its_budget()
    {
        var file = Path.Combine(Programs.RepositoryRoot, TablePath);
        var lines = await File.ReadAllLinesAsync(file);
        var budgets = CostTable.Parse(lines);

        var measured = await CostProgram.MeasureInChildProcessAsync();

        var measuredTable = string.Join('\n', CostTable.Format(measured));
        output.WriteLine(measuredTable);
        if (Environment.GetEnvironmentVariable("DYNAMO_ACCEPT") == "1")
        {
            Assert.True(IsOptimized, $"The budgets are those of an optimized build. Run: {UpdateCommand}");
            string[] updated = [.. lines.Where(CostTable.IsComment), "", .. CostTable.Format(BudgetRules.Update(budgets, measured)), ""];
            await File.WriteAllTextAsync(file, string.Join('\n', updated));
            return;
        }

        var violations = BudgetRules.FindViolations(budgets, measured, IsOptimized);
        Assert.True(
            violations.Count == 0,
            $"{string.Join('\n', violations)}\nIf the change is intended, update {TablePath}, and say why in the commit:\n"
                + $"  {UpdateCommand}\nAll measured costs:\n{measuredTable}");
    }

    [Theory]
    [InlineData(2, 3, 1_050, 22_000, null)]
    [InlineData(1, 1, 1, 1, null)]
    [InlineData(3, 3, 1_000, 20_000, "Put: Messages: measured 3, allowed 2 (budget 2).")]
    [InlineData(2, 4, 1_000, 20_000, "Put: Fsyncs: measured 4, allowed 3 (budget 3).")]
    [InlineData(2, 3, 1_051, 20_000, "Put: Bytes written: measured 1,051, allowed 1,050 (budget 1,000).")]
    [InlineData(2, 3, 1_000, 22_001, "Put: Bytes allocated: measured 22,001, allowed 22,000 (budget 20,000).")]
    [InlineData(2, 0, 1_000, 20_000, "Put: Fsyncs: measured 0, but the budget is 3. Check that the meter still counts.")]
    public void Cost_above_the_tolerance_or_of_zero_is_reported(long messages, long fsyncs, long written, long allocated, string? expected)
    {
        CostRow[] measured = [new("Put", new(messages, fsyncs, written, allocated))];

        Assert.Equal(expected, BudgetRules.FindViolations(PutBudget, measured, isOptimized: true).SingleOrDefault());
    }

    [Fact]
    public void Operation_without_a_budget_or_a_measurement_is_reported()
    {
        var violations = BudgetRules.FindViolations(PutBudget, [new("Get", default)], isOptimized: true);

        Assert.Equal(["Get: has no budget.", "Put: not measured."], violations);
    }
}
