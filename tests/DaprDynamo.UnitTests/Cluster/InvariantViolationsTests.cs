using DaprDynamo.Cluster.Diagnostics;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class InvariantViolationsTests
{
    [Fact]
    public void All_violations_are_counted_and_one_per_minute_is_logged()
    {
        var time = new FakeTimeProvider();
        var log = new FakeLogger();
        var violations = new InvariantViolations(time, log);

        violations.Report("First.");
        violations.Report("Second.");
        time.Advance(TimeSpan.FromMinutes(1));
        violations.Report("Third.");

        Assert.Equal(new(3, "Third.", time.GetUtcNow()), violations.Summary);
        Assert.Equal(2, log.Collector.Count);
    }
}
