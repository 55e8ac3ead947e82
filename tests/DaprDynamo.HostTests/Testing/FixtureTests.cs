using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Testing;

/// <summary>A test cluster's start, its reset, and the fault that it can inject.</summary>
public sealed class FixtureTests
{
    [Fact]
    public async Task Start_waits_until_writes_work_and_leaves_no_key()
    {
        var options = new DaprDynamoTestClusterOptions { ConfigureServices = node => node.AddSingleton<IStartupFilter, ColdNode>() };
        options.Settings["RequestTimeoutMs"] = PatientCluster.CreateOptions().Settings["RequestTimeoutMs"];
        await using var cluster = await DaprDynamoTestCluster.StartAsync(options);
        var client = cluster.CreatePatientClient();

        await client.OverwriteAsync("greeting", "hello");

        Assert.Equal(["greeting"], await client.ListAsync("").ToListAsync());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Reset_erases_keys_receipts_and_faults_and_starts_stopped_nodes()
    {
        await using var cluster = await PatientCluster.StartAsync();
        var client = cluster.CreatePatientClient();
        var once = new PatchOptions { IdempotencyKey = "order-1" };
        await client.OverwriteAsync("offer", 7);
        await client.IncrementAsync("sold", options: once);
        await cluster.AdvanceTimeAsync(TimeSpan.FromMinutes(1));
        await cluster.Nodes[0].StopAsync();
        cluster.MakeNextWriteUnknown();

        await cluster.ResetAsync();

        Assert.All(cluster.Nodes, node => Assert.True(node.IsRunning));
        Assert.Empty(await client.ListAsync("").ToListAsync());
        Assert.Equal(5, (await client.IncrementAsync("sold", 5, options: once)).GetInt64());
        Assert.True((await client.CreateAsync("offer", 8, TimeSpan.FromHours(1))).Created);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Next_write_of_each_kind_has_an_unknown_outcome(bool isApplied)
    {
        await using var cluster = await PatientCluster.StartAsync();
        var client = cluster.CreatePatientClient();
        var batch = new KeyBatch();
        batch.Overwrite("batch", 1);
        Dictionary<string, Func<string, Task>> writes = new()
        {
            ["create"] = key => client.CreateAsync(key, 1),
            ["increment"] = key => client.IncrementAsync(key),
            ["update"] = key => client.UpdateAsync<int>(key, _ => 1),
            ["transaction"] = key => client.TransactAsync([key], (_, write) => write.Overwrite(key, 1)),
            ["batch"] = _ => client.BatchAsync(batch),
        };

        foreach (var (key, write) in writes)
        {
            cluster.MakeNextWriteUnknown(isApplied);
            var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => write(key));

            var stored = await client.GetAsync<int>(key, ReadConsistency.Strong);
            Assert.Equal((key, OperationOutcome.Unknown, isApplied ? 1 : 0), (key, failure.Outcome, stored.Siblings.Sum()));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Repeated_call_with_its_idempotency_key_counts_once(bool isApplied)
    {
        await using var cluster = await PatientCluster.StartAsync();
        var client = cluster.CreatePatientClient();
        var once = new PatchOptions { IdempotencyKey = "order-1" };
        cluster.MakeNextWriteUnknown(isApplied);

        await Assert.ThrowsAnyAsync<DaprDynamoException>(() => client.IncrementAsync("sold", options: once));

        Assert.Equal(1, (await client.IncrementAsync("sold", options: once)).GetInt64());
    }

    /// <summary>Fails a node's first two writes, as a cold start on a busy machine can.</summary>
    private sealed class ColdNode : IStartupFilter
    {
        private int _writeCount;

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(InvokeAsync));

        private Task InvokeAsync(HttpContext context, RequestDelegate next)
        {
            var number = HttpMethods.IsPut(context.Request.Method) ? Interlocked.Increment(ref _writeCount) : int.MaxValue;
            if (number > 2)
            {
                return next(context);
            }

            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            context.Response.ContentType = "application/problem+json";
            return context.Response.WriteAsync($$"""{"type":"{{ProblemTypes.NoMajority}}","detail":"Cold."}""");
        }
    }
}
