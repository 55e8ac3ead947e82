using System.Collections.Concurrent;
using DaprDynamo.Contracts.Text;
using DaprDynamo.DaprState.Purging;
using DaprDynamo.DaprState.Reading;

namespace DaprDynamo.Tool.Workflows;

/// <summary>Purges the instances of a scan, one step at a time, and counts the verdicts.</summary>
internal sealed class PurgeRun(WorkflowPurger purger, bool isDryRun)
{
    // Enough for the nodes to share their fsyncs, and too few to crowd out the applications.
    private const int Concurrency = 8;

    private readonly ConcurrentDictionary<PurgeVerdict, long> _countByVerdict = [];

    internal long ExaminedCount => _countByVerdict.Values.Sum();

    internal long CountOf(PurgeVerdict verdict) => _countByVerdict.GetValueOrDefault(verdict);

    internal string Describe() =>
        FormattableString.Invariant($"{CountOf(PurgeVerdict.Remove):N0} of {CountText.Of(ExaminedCount, "instance")}");

    /// <returns>The step, with only those instances that were removed, or would be.</returns>
    internal async ValueTask<ScanStep> ApplyAsync(ScanStep step, CancellationToken cancellationToken)
    {
        var now = TimeProvider.System.GetUtcNow();
        var verdicts = new PurgeVerdict[step.Matches.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = Concurrency, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, verdicts.Length, options, async (index, stop) =>
        {
            var summary = step.Matches[index];
            verdicts[index] = await (isDryRun ? purger.JudgeAsync(summary, now, stop) : purger.PurgeAsync(summary, now, stop));
            _countByVerdict.AddOrUpdate(verdicts[index], 1, static (_, count) => count + 1);
        });
        foreach (var id in isDryRun ? [] : step.Purged)
        {
            await purger.FinishAsync(id, cancellationToken);
        }

        return step with { Matches = [.. step.Matches.Where((_, index) => verdicts[index] == PurgeVerdict.Remove)] };
    }
}
