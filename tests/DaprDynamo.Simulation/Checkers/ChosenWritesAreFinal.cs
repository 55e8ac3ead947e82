namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that a write that a proposer has announced as chosen takes effect exactly once. From that moment, any response may show the
/// write, so it is binding even if no client of the run happened to see it.
/// </summary>
internal sealed class ChosenWritesAreFinal : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run.Registers.ChosenValues.Any() ? null : "no chosen writes";

    public IEnumerable<string> Check(CheckedRun run)
    {
        foreach (var choices in run.Registers.ChosenValues.GroupBy(chosen => chosen.Text))
        {
            var chosen = choices.First();
            if (WriteIndex.WriterOf(chosen, run.History) is not { IsLinearizableWrite: true } writer)
            {
                continue;
            }

            var subject = $"key '{chosen.Key}': {writer} was chosen as {chosen.Sibling.Dot} in {chosen.Where}";
            if (choices.ElementAtOrDefault(1) is { } again)
            {
                yield return $"{subject}, and again as {again.Sibling.Dot} in {again.Where}.";
            }
            else if (writer.IsCertainlyNotApplied)
            {
                yield return $"{subject}, but was rejected.";
            }
            else if (IsLost(run, chosen))
            {
                yield return $"{subject}, but no node knows of it in the end.";
            }
        }
    }

    // Only the last snapshot counts, because replicas can be equal while a proposal still awaits recovery.
    private static bool IsLost(CheckedRun run, ObservedSibling chosen) =>
        run.Snapshots is [.., var last]
        && !last.Nodes.Any(node => node.RecordOf(chosen.Key).Context.Contains(chosen.Sibling.Dot))
        && !run.Registers.ContextReapedUntil(chosen.Key, TimeSpan.MaxValue).Contains(chosen.Sibling.Dot);
}
