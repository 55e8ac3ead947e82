namespace DaprDynamo.Benchmarks.Soak;

/// <summary>The database space that the soak's load needs on a node that stores every key. The logs add a constant size.</summary>
/// <param name="WritesPerSecond">The measured rate of puts and deletes.</param>
/// <param name="SteadyBytesPerWriteRate">The peak size in the steady state, in bytes for each write per second.</param>
/// <param name="AbsenceBytesPerWrite">The growth while a member is absent, in bytes for each write.</param>
internal sealed record SoakSizing(double WritesPerSecond, double SteadyBytesPerWriteRate, double AbsenceBytesPerWrite)
{
    /// <param name="samples">The samples of all phases, in order.</param>
    public static SoakSizing Of(IReadOnlyList<SoakSample> samples)
    {
        var phases = samples.ToLookup(static sample => sample.Phase);
        var (first, last) = (phases[SoakPhase.Steady].First(), phases[SoakPhase.SteadyAgain].Last());
        var writesPerSecond = (last.Writes - first.Writes) / (last.Elapsed - first.Elapsed).TotalSeconds;
        var peakSizeBytes = phases[SoakPhase.Steady].Concat(phases[SoakPhase.SteadyAgain]).Max(static sample => sample.DataSizeBytes);
        var steadySizeBytes = peakSizeBytes - phases[SoakPhase.Start].Last().DataSizeBytes;
        return new(writesPerSecond, steadySizeBytes / writesPerSecond, GrowthPerWrite([.. phases[SoakPhase.Absence]]));
    }

    // The slope of a least-squares line, because the database grows in steps, one for each flush.
    private static double GrowthPerWrite(List<SoakSample> samples)
    {
        var meanWrites = samples.Average(static sample => sample.Writes);
        return samples.Sum(sample => (sample.Writes - meanWrites) * sample.DataSizeBytes)
            / samples.Sum(sample => Math.Pow(sample.Writes - meanWrites, 2));
    }
}
