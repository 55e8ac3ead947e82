using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

public class LoadReportTests
{
    [Fact]
    public void Report_shows_requests_failures_and_p99_for_each_time_slice()
    {
        var report = LoadReport.Format(
        [
            new("node-4 joins", IsWrite: false, 200, TimeSpan.FromSeconds(100), 3),
            new("node-4 joins", IsWrite: true, 200, TimeSpan.FromSeconds(101), 7),
            new("node-4 joins", IsWrite: true, 0, TimeSpan.FromSeconds(106), 90),
        ]);

        Assert.Contains("| 0 s: 2, 0 failed, 3/7 ms | 5 s: 1, 1 failed, 0/90 ms", report, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(60)]
    [InlineData(3_000)]
    public void Report_limits_the_number_of_time_slices_in_a_long_phase(int seconds)
    {
        var report = LoadReport.Format(
            [
                .. Enumerable.Range(0, seconds + 1)
                    .Select(second => new LoadSample("three nodes", false, 200, TimeSpan.FromSeconds(second), 1)),
            ]);

        Assert.InRange(report.Split(" failed, ").Length - 1, 1, LoadReport.MaxSlices);
    }
}
