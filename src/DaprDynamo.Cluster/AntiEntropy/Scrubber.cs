using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>
/// Reads all stored data once per scrub interval, which reveals corruption in rarely read keys while other replicas can still repair it. A
/// pass has one step for the records of each partition and their indexes, one for its registers, and a last one for the list of all keys.
/// The position is persisted, and each start advances it by a fixed amount, so that a node that restarts often completes its passes too.
/// A pass counts as complete only if none of its steps has failed.
/// </summary>
internal sealed class Scrubber(NodeContext node, IRecordStore store, LocalRecords records, RegisterStore registers)
{
    private const string MetadataName = "scrub";
    private const int EstimatedRegisterSizeBytes = 128;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(1);

    private readonly int _stepCount = (2 * node.Space.Count) + 1;
    private readonly BackgroundThrottle _throttle = new(node.Time);
    private volatile ScrubPosition _position = ScrubPosition.Start;

    internal ScrubProgress Progress => new(
        (double)_position.Step / _stepCount,
        _position.LastPassEndedAtMs is > 0 and var endedAtMs ? DateTimeOffset.FromUnixTimeMilliseconds(endedAtMs) : null);

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        await LoadPositionAsync(stopping);
        await ScrubAsync(_stepCount, node.Options.Capacity.StartupScrubSizeBytes, loop, stopping);
        var stepInterval = TimeSpan.FromMilliseconds(node.Options.ScrubIntervalMs) / _stepCount;
        var nextStep = Deadline.After(stepInterval, node.Time);
        while (true)
        {
            await loop.DelayAsync(new[] { nextStep.Remaining(node.Time) + TimeSpan.FromMilliseconds(1), MaxDelay }.Min(), stopping);
            if (nextStep.HasPassed(node.Time))
            {
                nextStep = Deadline.After(stepInterval, node.Time);
                await ScrubAsync(steps: 1, long.MaxValue, loop, stopping);
            }
        }
    }

    private async Task LoadPositionAsync(CancellationToken stopping)
    {
        try
        {
            _position = await store.ReadMetadataAsync(MetadataName, stopping) is { } saved ? ScrubPosition.Decode(saved) : _position;
        }
        catch (StoreException)
        {
            // Start a new pass.
        }
    }

    /// <summary>Continues the pass until it has finished a number of steps, or has read a number of bytes.</summary>
    private async Task ScrubAsync(int steps, long maxSizeBytes, BackgroundLoop loop, CancellationToken stopping)
    {
        for (var sizeBytes = 0L; steps > 0 && sizeBytes < maxSizeBytes;)
        {
            var started = node.Time.GetTimestamp();
            VerifiedPage page;
            try
            {
                page = await VerifyPageAsync(_position, stopping);
                loop.CompletePass();
            }
            catch (StoreBusyException)
            {
                // Repeat the page in the next turn, because a moment of overload must not spoil a pass that takes a week.
                break;
            }
            catch (StoreException failure)
            {
                // Go on to the next step, or one unreadable page would keep the rest of the store unchecked.
                node.Alerts.Warn("scrub", $"Failed to check part of the stored data for corruption. {failure.Message}");
                _position = _position with { HasFailedStep = true };
                loop.FailPass();
                page = default;
            }

            sizeBytes += page.SizeBytes;
            steps -= page.Next is null ? 1 : 0;
            _position = page.Next is null ? StartOfNextStep(_position) : _position with { After = page.Next };
            await _throttle.PauseAfterStepAsync(started, stopping);
        }

        try
        {
            await store.WriteMetadataAsync(MetadataName, _position.Encode(), stopping);
        }
        catch (StoreException)
        {
            // After a restart, the pass repeats these steps.
        }
    }

    private ScrubPosition StartOfNextStep(ScrubPosition position)
    {
        if (position.Step + 1 < _stepCount)
        {
            return position with { Step = position.Step + 1, After = null };
        }

        var endedAtMs = position.HasFailedStep ? position.LastPassEndedAtMs : node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return ScrubPosition.Start with { LastPassEndedAtMs = endedAtMs };
    }

    private async Task<VerifiedPage> VerifyPageAsync(ScrubPosition position, CancellationToken stopping)
    {
        var (partition, part) = Math.DivRem(position.Step, 2);
        if (partition >= node.Space.Count)
        {
            return await records.Index.VerifyKeyListAsync(position.After, stopping);
        }

        if (part == 0)
        {
            return await records.Index.VerifyRecordsAsync(partition, position.After, records.CorruptKeys.Add, stopping);
        }

        var page = await registers.ReadPageAsync(partition, position.After, node.Options.Capacity.MaxRecordsPerPage, stopping);
        return new(page.Count == 0 ? null : page[^1].Key, page.Count * EstimatedRegisterSizeBytes);
    }
}
