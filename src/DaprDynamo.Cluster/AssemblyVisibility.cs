using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("DaprDynamo.Tests")]
[assembly: InternalsVisibleTo("DaprDynamo.Simulation")]
[assembly: InternalsVisibleTo("DaprDynamo.Benchmarks")]
[assembly: InternalsVisibleTo("DaprDynamo.TestKit")]
