namespace DaprDynamo.Benchmarks.Soak;

/// <summary>A column of the soak's table, with the limits that <see cref="SoakVerdict"/> applies to it.</summary>
/// <param name="Format">The number format.</param>
/// <param name="Slack">The amount by which the figure may exceed any reference level, so that small levels may fluctuate.</param>
internal sealed record SoakFigure(string Name, Func<SoakSample, double> Read, string Format, double Slack)
{
    private const double MiB = 1024 * 1024;

    public static IReadOnlyList<SoakFigure> All { get; } =
    [
        // The slack covers the two logs, SQLite's log, and the free pages that a file retains.
        new("disk MiB", static sample => sample.DiskSizeBytes / MiB, "0", Slack: 32) { MayGrowDuringAbsence = true },
        new("data MiB", static sample => sample.DataSizeBytes / MiB, "0.0", Slack: 1) { MayGrowDuringAbsence = true },

        // A process keeps its compiled code, its bounded caches and its heap, so memory starts from the first steady phase.
        new("memory MiB", static sample => sample.MemorySizeBytes / MiB, "0", Slack: 8) { MaxGrowth = 1.1, StartsIn = SoakPhase.Steady },
        new("open files", static sample => sample.OpenFiles, "0", Slack: 16) { MaxGrowth = 1 },
        new("records", static sample => sample.Records, "0", Slack: 100) { MayGrowDuringAbsence = true },
        new("registers", static sample => sample.Registers, "0", Slack: 100) { MayGrowDuringAbsence = true },
        new("receipts", static sample => sample.Receipts, "0", Slack: 100),
        new("cores", static sample => sample.Cores, "0.00", Slack: 0.05),
        new("CPU ms/request", static sample => sample.CpuMsPerRequest, "0.00", Slack: 0.1) { StartsIn = null },
    ];

    /// <summary>The factor by which a later level under load may exceed the first.</summary>
    public double MaxGrowth { get; init; } = 1.25;

    /// <summary>Whether the figure includes deleted keys, which are reaped only when all members are present.</summary>
    public bool MayGrowDuringAbsence { get; init; }

    /// <summary>The phase to whose last value the figure must return after the load; null if it exists only under load.</summary>
    public SoakPhase? StartsIn { get; init; } = SoakPhase.Start;
}
