using Bunit;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class LastBackupLineTests() : PortalTestContext(services => services.AddSingleton<TimeProvider, FakeTimeProvider>())
{
    [Fact]
    public void Latest_backup_of_any_node_is_shown()
    {
        Cluster.Update(_ => TestSnapshots.Of(3).With("node-1", node => node with { Stats = TestStats.Of(1) }));
        var line = Render<LastBackupLine>();
        line.WaitForState(() => line.Markup.Contains("none reported", StringComparison.Ordinal));

        Cluster.Update(cluster => cluster.With("node-2", BackedUpOn(31)).With("node-3", BackedUpOn(30)));

        line.WaitForAssertion(() => Assert.Equal("2030-01-31 03:00", line.Find("time").TextContent));
    }

    [Fact]
    public void Age_advances_while_no_further_moment_is_saved()
    {
        var time = (FakeTimeProvider)Services.GetRequiredService<TimeProvider>();
        var stats = TestStats.Of(1) with { LastBackupAt = time.GetUtcNow() };
        Cluster.Update(_ => TestSnapshots.Of(3).With("node-1", node => node with { Stats = stats }));
        var line = Render<LastBackupLine>();

        time.Advance(TimeSpan.FromMinutes(5));
        Cluster.Update(cluster => cluster.With("node-2", node => node with { Stats = stats }));

        line.WaitForAssertion(() => Assert.Contains("5 min", line.Find(".age").TextContent, StringComparison.Ordinal));
    }

    private static Func<NodeSnapshot, NodeSnapshot> BackedUpOn(int day) =>
        node => node with { Stats = TestStats.Of(1) with { LastBackupAt = new DateTimeOffset(2030, 1, day, 3, 0, 0, TimeSpan.Zero) } };
}
