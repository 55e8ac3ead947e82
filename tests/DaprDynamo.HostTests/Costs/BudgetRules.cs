using System.Globalization;

namespace DaprDynamo.HostTests.Costs;

/// <summary>Compares measured costs with their budgets.</summary>
internal static class BudgetRules
{
    /// <summary>How far a cost may exceed its budget. The excess is rounded down, so a count below 20 may not grow at all.</summary>
    private const int TolerancePercent = 5;

    private const int AllocationTolerancePercent = 10;

    /// <summary>
    /// The tolerance for allocations in a build without compiler optimizations, which allocates a state machine for each call of an
    /// asynchronous method.
    /// </summary>
    private const int UnoptimizedAllocationTolerancePercent = 60;

    /// <summary>A budget this close to the measured cost is not rewritten, so that noise does not change the table.</summary>
    private const int NoisePercent = 1;

    /// <summary>Returns a message for each exceeded budget, and for each operation that lacks a budget or a measurement.</summary>
    internal static List<string> FindViolations(IReadOnlyList<CostRow> budgets, IReadOnlyList<CostRow> measured, bool isOptimized) =>
    [
        .. measured.ExceptBy(budgets.Select(row => row.Operation), row => row.Operation).Select(row => $"{row.Operation}: has no budget."),
        .. budgets.ExceptBy(measured.Select(row => row.Operation), row => row.Operation).Select(row => $"{row.Operation}: not measured."),
        .. from budget in budgets
           join row in measured on budget.Operation equals row.Operation
           from column in Cost.Columns
           let violation = DescribeViolation(column, column.Of(budget.Cost), column.Of(row.Cost), isOptimized)
           where violation is not null
           select $"{row.Operation}: {column.Title}: {violation}",
    ];

    /// <summary>Returns the budgets that correspond to the measured costs.</summary>
    internal static IEnumerable<CostRow> Update(IReadOnlyList<CostRow> budgets, IReadOnlyList<CostRow> measured) =>
        from row in measured
        let old = budgets.FirstOrDefault(budget => budget.Operation == row.Operation) ?? row
        select row with { Cost = Cost.FromColumns(column => UpdateCell(column.Of(old.Cost), column.Of(row.Cost))) };

    private static long UpdateCell(long budget, long measured) =>
        Math.Abs(measured - budget) <= budget * NoisePercent / 100 ? budget : measured;

    /// <returns>Null if the measured value is acceptable.</returns>
    private static string? DescribeViolation(CostColumn column, long budget, long measured, bool isOptimized)
    {
        var allocationTolerancePercent = isOptimized ? AllocationTolerancePercent : UnoptimizedAllocationTolerancePercent;
        var tolerancePercent = column.IsAllocation ? allocationTolerancePercent : TolerancePercent;
        var allowed = budget + (budget * tolerancePercent / 100);
        if (measured > allowed)
        {
            return string.Create(CultureInfo.InvariantCulture, $"measured {measured:N0}, allowed {allowed:N0} (budget {budget:N0}).");
        }

        // Reject a cost that has vanished, because a meter that no longer counts would otherwise pass every budget.
        return measured == 0 && budget > 0
            ? string.Create(CultureInfo.InvariantCulture, $"measured 0, but the budget is {budget:N0}. Check that the meter still counts.")
            : null;
    }
}
