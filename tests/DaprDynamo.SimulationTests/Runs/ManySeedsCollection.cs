using Xunit;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>CPU-bound tests that use every core. They run after all other tests, which wait in real time and would be starved.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class ManySeedsCollection
{
    /// <summary>The name to use in a test class's <c>[Collection]</c> attribute.</summary>
    public const string Name = "Many seeds";
}
