using Xunit;

namespace DaprDynamo.HostTests;

/// <summary>Tests that observe the whole process, such as its heap, spans or metrics. No other test runs concurrently with them.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class WholeProcessCollection
{
    public const string Name = "Whole process";
}
