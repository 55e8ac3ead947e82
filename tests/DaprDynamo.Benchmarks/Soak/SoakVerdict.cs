namespace DaprDynamo.Benchmarks.Soak;

internal enum SoakRule
{
    /// <summary>The second steady phase is no higher than the first.</summary>
    LevelsOff,

    /// <summary>The last third of the absence is no higher than the first steady phase.</summary>
    LevelsOffDuringAbsence,

    /// <summary>The end of the quiet phase is near the start.</summary>
    Returns,

    /// <summary>The count is zero.</summary>
    NeverHappens,
}

/// <summary>The result of applying one rule to one figure.</summary>
internal sealed record SoakCheck(string Figure, SoakRule Rule, double Value, double Limit)
{
    public bool IsPassed => Value <= Limit;
}

/// <summary>Judges the samples of a soak. Levels under load are means, because flushes and sweeps make single samples fluctuate.</summary>
internal static class SoakVerdict
{
    /// <param name="samples">At least one sample of each phase, in order.</param>
    public static List<SoakCheck> Judge(IReadOnlyList<SoakSample> samples)
    {
        var phases = samples.ToLookup(static sample => sample.Phase);
        var readyAtStart = samples[0].ReadyNodes;
        var unreadyCount = samples.Count(
            sample => sample.ReadyNodes < readyAtStart - (sample.Phase is SoakPhase.Absence or SoakPhase.Recovery ? 1 : 0));
        return
        [
            .. SoakFigure.All.SelectMany(figure => Judge(figure, phases)),
            new("failed requests", SoakRule.NeverHappens, samples.Sum(static sample => sample.FailedRequests), Limit: 0),
            new("unready nodes", SoakRule.NeverHappens, unreadyCount, Limit: 0),
        ];
    }

    private static IEnumerable<SoakCheck> Judge(SoakFigure figure, ILookup<SoakPhase, SoakSample> phases)
    {
        var limitUnderLoad = (phases[SoakPhase.Steady].Average(figure.Read) * figure.MaxGrowth) + figure.Slack;
        yield return new(figure.Name, SoakRule.LevelsOff, phases[SoakPhase.SteadyAgain].Average(figure.Read), limitUnderLoad);
        if (!figure.MayGrowDuringAbsence)
        {
            var absence = phases[SoakPhase.Absence].ToList();
            var lastThird = absence.Skip(absence.Count * 2 / 3);
            yield return new(figure.Name, SoakRule.LevelsOffDuringAbsence, lastThird.Average(figure.Read), limitUnderLoad);
        }

        if (figure.StartsIn is { } first)
        {
            var limitAtRest = (figure.Read(phases[first].Last()) * figure.MaxGrowth) + figure.Slack;
            yield return new(figure.Name, SoakRule.Returns, figure.Read(phases[SoakPhase.Quiet].Last()), limitAtRest);
        }
    }
}
