using System.Globalization;

namespace DaprDynamo.Simulation.Faults;

/// <summary>The faults that one protocol step triggers.</summary>
/// <param name="Kinds">The kinds of faults to pick from.</param>
/// <param name="Probability">The probability of a fault at each occurrence of the step.</param>
/// <param name="MaxDuration">The maximum duration of the fault.</param>
internal sealed record StepTrigger(ProtocolStep Step, IReadOnlyList<FaultKind> Kinds, double Probability, TimeSpan MaxDuration)
{
    /// <summary>The probability that the fault hits the node that drives the step, and not another participant.</summary>
    internal double LeaderShare { get; init; } = 0.5;

    /// <summary>Half of the faults are delayed by up to this time, to cover the middle of a long step too.</summary>
    internal TimeSpan MaxDelay { get; init; }

    /// <inheritdoc/>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{string.Join("/", Kinds)} at {Probability:P1} of {Step} for up to {MaxDuration.TotalSeconds:F2} s ({LeaderShare:P0} leader)");
}

/// <summary>The faults that <see cref="StepFaultInjector"/> injects in a run.</summary>
/// <param name="Triggers">At most one trigger for each step.</param>
/// <param name="MaxCount">The maximum number of faults.</param>
internal sealed record StepFaultOptions(IReadOnlyList<StepTrigger> Triggers, int MaxCount)
{
    internal static readonly StepFaultOptions None = new([], 0);

    /// <summary>The minimum probability of every trigger while a first fault waits for a second one.</summary>
    internal double SecondFaultProbability { get; init; }

    /// <summary>
    /// Crashes participants of ring changes. The probability is low at early steps, which would otherwise use up the few crashes.
    /// </summary>
    internal static StepFaultOptions CrashesInRingChanges(int maxCount, TimeSpan maxDowntime)
    {
        return new(
            [
                CrashAt(ProtocolStep.RingNew, 0.1),
                CrashAt(ProtocolStep.RingPrepared, 0.15),
                new(ProtocolStep.RingSaved, [FaultKind.Crash], Probability: 0.1, maxDowntime),
                CrashAt(ProtocolStep.RingCopying, 0.5),
                CrashAt(ProtocolStep.RingSwitched, 0.6),
                CrashAt(ProtocolStep.RingFinished, 0.5),
            ],
            maxCount);

        StepTrigger CrashAt(ProtocolStep step, double probability) =>
            new(step, [FaultKind.Crash], probability, maxDowntime) { MaxDelay = TimeSpan.FromMilliseconds(250) };
    }

    /// <inheritdoc/>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"StepFaultOptions {{ up to {MaxCount}, second fault {SecondFaultProbability:P0}: {string.Join("; ", Triggers)} }}");
}
