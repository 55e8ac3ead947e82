using System.Text;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that the store invents no data. Every observed value must have been written to its key by an operation that was not rejected, and
/// each value must have exactly one dot (version ID) and vice versa. The causal context returned for a write must cover that write and what
/// its client had read. It must not cover a concurrent value, or the client's next write would overwrite a value that it has never seen.
/// </summary>
internal sealed class NothingIsInvented : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run.Writes.ObservedSiblings.Count > 0 ? null : Excuses.NoWrites;

    public IEnumerable<string> Check(CheckedRun run) => CheckValues(run).Concat(CheckContexts(run));

    private static IEnumerable<string> CheckValues(CheckedRun run)
    {
        var byDot = new Dictionary<(Key, Dot), ObservedSibling>();
        var byValue = new Dictionary<(Key, string), ObservedSibling>();
        foreach (var seen in run.Writes.ObservedSiblings)
        {
            if (WriteIndex.WriterOf(seen, run.History) is not { } writer)
            {
                yield return $"key '{seen.Key}': the value {seen.Text} ({seen.Sibling.Dot}) in {seen.Where} was never written there.";
                continue;
            }

            if (writer.IsCertainlyNotApplied)
            {
                yield return $"key '{seen.Key}': {seen.Where} holds {seen.Sibling.Dot}, though {writer} was rejected.";
            }

            byDot.TryAdd((seen.Key, seen.Sibling.Dot), seen);
            var same = byDot[(seen.Key, seen.Sibling.Dot)];
            if (same.Text != seen.Text)
            {
                yield return $"key '{seen.Key}': {seen.Sibling.Dot} stands for {same.Text} in {same.Where}, "
                    + $"and for {seen.Text} in {seen.Where}.";
            }

            byValue.TryAdd((seen.Key, seen.Text), seen);
            var other = byValue[(seen.Key, seen.Text)];
            if (other.Sibling.Dot != seen.Sibling.Dot)
            {
                yield return $"key '{seen.Key}': the value of {writer} was written twice, "
                    + $"as {other.Sibling.Dot} in {other.Where} and as {seen.Sibling.Dot} in {seen.Where}.";
            }
        }
    }

    private static IEnumerable<string> CheckContexts(CheckedRun run)
    {
        foreach (var entry in run.History.Where(entry => entry.IsAcknowledgedWrite))
        {
            var seen = entry.Result!.CausalContext;
            var dot = WriteIndex.DotOf(entry);

            // If the write sets an expiry, allow its response to lack the written value. The write may have inherited the previous value's
            // expiry time, which can pass before the response is built. The response then contains only a causal context.
            var hasExpired = dot is null && entry.SetsExpiry;

            // Also accept a response without any values: when a forwarded write is retried, the cached response omits large values.
            var omitsValues = entry.Result.Versions.IsEmpty && !seen.IsEmpty;
            if (!hasExpired && !omitsValues && (dot is null || !seen.Contains(dot.Value)))
            {
                yield return $"key '{entry.Key}': the context {seen} of {entry} does not cover the write of "
                    + $"{Encoding.UTF8.GetString(entry.Value!.Value.Span)}.";
            }
            else if (entry.SentContext is { } given && !seen.Descends(given))
            {
                yield return $"key '{entry.Key}': the context {seen} of {entry} does not cover what its client had read.";
            }
            else if (entry.Result.Versions.Siblings.Any(sibling => sibling.Dot != dot && seen.Contains(sibling.Dot)))
            {
                yield return $"key '{entry.Key}': the context {seen} of {entry} covers a sibling that its client has not seen.";
            }
        }
    }
}
