using System.Globalization;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Simulation.Runs;
using Xunit;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>
/// Checks that the simulator's seeds vary every engine limit. Simulated runs never reach a limit at its default, so the code that handles a
/// limit is tested only if some seeds lower it.
/// </summary>
public class SeedLimitsTests
{
    private const int Seeds = 300;

    [Fact]
    public void Random_seeds_cover_both_the_default_and_a_lower_value_of_each_engine_limit()
    {
        var engines = Enumerable.Range(1, Seeds).Select(seed => RunOptionsGenerator.Of(seed).Engine).ToList();
        var records = typeof(StorageNodeOptions).GetProperties()
            .Where(property => property.PropertyType.Name.EndsWith("Limits", StringComparison.Ordinal)).ToList();

        var notVaried =
            from record in records
            from limit in record.PropertyType.GetProperties()
            let usual = NumberOf(limit.GetValue(record.GetValue(new StorageNodeOptions())))
            let picked = engines.ConvertAll(engine => NumberOf(limit.GetValue(record.GetValue(engine))))
            where picked.Count(value => value < usual) < Seeds / 10 || picked.Count(value => value == usual) < Seeds / 10
            select $"{record.PropertyType.Name}.{limit.Name}";

        Assert.Contains(records, record => record.PropertyType == typeof(CapacityLimits));
        Assert.Contains(records, record => record.PropertyType == typeof(PaxosLimits));
        Assert.Empty(notVaried);
    }

    private static double NumberOf(object? limit) =>
        limit is TimeSpan time ? time.TotalMilliseconds : Convert.ToDouble(limit, CultureInfo.InvariantCulture);
}
