using DaprDynamo.Benchmarks.Soak;
using Xunit;

namespace DaprDynamo.IntegrationTests.Benchmarks;

/// <summary>The verdict and the sizing figures of the <c>soak</c> benchmark, on made-up samples.</summary>
public sealed class SoakVerdictTests
{
    private const int SamplesPerPhase = 6;
    private const long MiB = 1024 * 1024;

    [Fact]
    public void Levels_that_fluctuate_and_tombstones_that_wait_for_a_member_pass() => Assert.Empty(FailuresOf(HealthySamples()));

    [Theory]
    [InlineData("disk MiB")]
    [InlineData("data MiB")]
    [InlineData("memory MiB")]
    [InlineData("open files")]
    [InlineData("records")]
    [InlineData("registers")]
    [InlineData("receipts")]
    [InlineData("cores")]
    [InlineData("CPU ms/request")]
    public void Figure_that_grows_with_the_writes_fails(string figure)
    {
        var failures = FailuresOf(HealthySamples().Select(sample => Leak(sample, sample.Writes / 6000)));

        Assert.Contains((figure, SoakRule.LevelsOff), failures);
        Assert.All(failures, failure => Assert.Equal(figure, failure.Figure));

        SoakSample Leak(SoakSample sample, long minutes) => figure switch
        {
            "disk MiB" => sample with { DiskSizeBytes = sample.DiskSizeBytes + (minutes * 4 * MiB) },
            "data MiB" => sample with { DataSizeBytes = sample.DataSizeBytes + (minutes * MiB) },
            "memory MiB" => sample with { MemorySizeBytes = sample.MemorySizeBytes + (minutes * 2 * MiB) },
            "open files" => sample with { OpenFiles = sample.OpenFiles + (int)minutes },
            "records" => sample with { Records = sample.Records + (minutes * 200) },
            "registers" => sample with { Registers = sample.Registers + (minutes * 200) },
            "receipts" => sample with { Receipts = sample.Receipts + (minutes * 200) },
            "cores" => sample with { Cores = sample.Cores + (minutes * 0.02) },
            _ => sample with { CpuMsPerRequest = sample.CpuMsPerRequest + (minutes * 0.1) },
        };
    }

    [Fact]
    public void Rows_that_remain_after_the_load_fail()
    {
        var samples = HealthySamples().Select(static sample => sample.Phase == SoakPhase.Quiet ? sample with { Registers = 500 } : sample);

        Assert.Equal([("registers", SoakRule.Returns)], FailuresOf(samples));
    }

    [Fact]
    public void Memory_that_grows_only_during_the_absence_fails()
    {
        var samples = HealthySamples()
            .Select(static sample => sample.Phase == SoakPhase.Absence ? sample with { MemorySizeBytes = 240 * MiB } : sample);

        Assert.Equal([("memory MiB", SoakRule.LevelsOffDuringAbsence)], FailuresOf(samples));
    }

    [Fact]
    public void One_failed_request_and_a_node_that_stays_unready_fail()
    {
        var samples = HealthySamples();
        var index = samples.FindIndex(static sample => sample.Phase == SoakPhase.SteadyAgain);
        samples[index] = samples[index] with { FailedRequests = 1, ReadyNodes = 2 };

        Assert.Equal([("failed requests", SoakRule.NeverHappens), ("unready nodes", SoakRule.NeverHappens)], FailuresOf(samples));
    }

    [Fact]
    public void Sizing_is_the_space_per_write_rate_and_the_growth_per_write()
    {
        var sizing = SoakSizing.Of(HealthySamples());

        Assert.Equal(100, sizing.WritesPerSecond, precision: 3);
        Assert.Equal(10.0 * MiB / 100, sizing.SteadyBytesPerWriteRate, precision: 3);
        Assert.Equal(300, sizing.AbsenceBytesPerWrite, precision: 3);
    }

    private static List<(string Figure, SoakRule Rule)> FailuresOf(IEnumerable<SoakSample> samples) =>
        [.. SoakVerdict.Judge([.. samples]).Where(static check => !check.IsPassed).Select(static check => (check.Figure, check.Rule))];

    /// <summary>Returns one sample a minute of a load of 100 writes per second.</summary>
    private static List<SoakSample> HealthySamples() => [.. Enumerable.Range(0, 7 * SamplesPerPhase).Select(HealthySample)];

    private static SoakSample HealthySample(int minute)
    {
        var phase = (SoakPhase)(minute / SamplesPerPhase);
        var load = phase is SoakPhase.Start or SoakPhase.Quiet ? 0 : 1;
        var rows = load * (minute % 2 == 0 ? 4000 : 8000);
        var missedWrites = phase == SoakPhase.Absence ? 6000 * (minute % SamplesPerPhase) : 0;
        var dataSizeBytes = MiB + (load * 10 * MiB) + (300 * missedWrites);
        return new(TimeSpan.FromMinutes(minute), phase)
        {
            ReadyNodes = phase is SoakPhase.Absence or SoakPhase.Recovery ? 2 : 3,
            DiskSizeBytes = dataSizeBytes + (phase == SoakPhase.Start ? 0 : 24 * MiB),
            DataSizeBytes = dataSizeBytes,
            MemorySizeBytes = phase == SoakPhase.Start ? 100 * MiB : 180 * MiB,
            OpenFiles = 50 + (load * 8),
            Records = rows + missedWrites,
            Registers = rows + missedWrites,
            Receipts = rows,
            Cores = 0.03 + (load * 0.4),
            CpuMsPerRequest = load * 4,
            Writes = 6000 * (Math.Clamp(minute, SamplesPerPhase, 6 * SamplesPerPhase) - SamplesPerPhase),
        };
    }
}
