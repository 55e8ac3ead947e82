using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Xunit;

namespace DaprDynamo.HostTests.Testing;

[Collection(WholeProcessCollection.Name)]
public sealed class IsolationTests
{
    [Fact]
    public async Task Nodes_ignore_the_environment_of_the_application()
    {
        var variables = new Dictionary<string, string>
        {
            ["Dynamo__ApiToken"] = "the-token-of-another-cluster",
            ["ASPNETCORE_Dynamo__Replicas"] = "none",
            ["DOTNET_Dynamo__Partitions"] = "none",
            ["Kestrel__Endpoints__Http__Url"] = "none",
        };
        try
        {
            variables.ToList().ForEach(variable => Environment.SetEnvironmentVariable(variable.Key, variable.Value));
            await using var cluster = await PatientCluster.StartAsync(nodeCount: 1);

            Assert.True((await cluster.CreatePatientClient().CreateAsync("key", 7)).Created);
        }
        finally
        {
            variables.ToList().ForEach(variable => Environment.SetEnvironmentVariable(variable.Key, null));
        }
    }

    [Fact]
    public async Task Nodes_stay_out_of_the_telemetry_of_the_application()
    {
        var seen = new ConcurrentQueue<string>();
        using var spans = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Microsoft.AspNetCore",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStarted = span => seen.Enqueue(span.Source.Name),
        };
        ActivitySource.AddActivityListener(spans);
        using var metrics = new MeterListener();
        metrics.Start();
        metrics.InstrumentPublished = (instrument, _) => seen.Enqueue(instrument.Meter.Name);

        await using var cluster = await PatientCluster.StartAsync();
        await cluster.CreatePatientClient().OverwriteAsync("key", 7);

        Assert.NotEmpty(seen);
        Assert.DoesNotContain(seen, name => name.StartsWith("Microsoft.AspNetCore", StringComparison.Ordinal)
            || (name.StartsWith("DaprDynamo.", StringComparison.Ordinal) && name != "DaprDynamo.Client"));
    }
}
