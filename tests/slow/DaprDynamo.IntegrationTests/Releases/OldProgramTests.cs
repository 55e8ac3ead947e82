using System.Net;
using System.Net.Http.Json;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>
/// Programs that were compiled against a released client work with current nodes, with that client and with the current one.
/// </summary>
public sealed class OldProgramTests(OldProgramTests.ThreeNodes nodes) : IClassFixture<OldProgramTests.ThreeNodes>
{
    public static TheoryData<string, ClientBuild> Programs => ProgramsSince("0.1.0");

    private Uri Node => nodes.Cluster[1].Address;

    public static TheoryData<string, ClientBuild> ProgramsSince(string version)
    {
        var programs = new TheoryData<string, ClientBuild>();
        foreach (var release in Release.Since(version))
        {
            programs.Add(release.Version, ClientBuild.Released);
            programs.Add(release.Version, ClientBuild.Current);
        }

        return programs;
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task Program_built_for_an_old_release_can_read_write_and_merge_keys(string version, ClientBuild client)
    {
        var program = new OldProgram(version, client);

        Assert.Equal("created True, again False, read 2, deleted True, exists False", await program.RunAsync("CreatePutDelete", Node));
        Assert.Equal("2 siblings, then eggs jam milk tea", await program.RunAsync("MergeSiblings", Node));
        Assert.Equal("rejected", await program.RunAsync("CatchRejection", Node));
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task Program_built_for_an_earlier_release_can_read_the_admin_API(string version, ClientBuild client) => Assert.Equal(
        "3 Ready Up, N=3, node-1, 1 key, stored True, 4 planned", await new OldProgram(version, client).RunAsync("ReadAdminApi", Node));

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task Old_program_can_read_the_telemetry_event_of_a_failed_conditional_write(string version, ClientBuild client)
    {
        // Use a node without other traffic. A busy node samples its requests, and may not record this one.
        await using var cluster = await TestCluster.StartAsync(1);
        var node = cluster[1].Address;
        var program = new OldProgram(version, client);
        var key = Guid.NewGuid().ToString("N");
        // Read the events once before the write, because a node records telemetry events only after a reader has asked for them.
        await program.RunAsync("ReadEvents", node, key);
        using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(node, $"/v1/{key}"));
        request.Content = JsonContent.Create(new { value = 1 });
        request.Headers.Add("If-Match", "*");
        using var response = await cluster.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.PreconditionFailed, response.StatusCode);

        var statuses = "";
        await Poll.UntilAsync(
            async () =>
            {
                statuses = await program.RunAsync("ReadEvents", node, key);
                return statuses.Length > 0;
            },
            () => cluster.Output(20));

        var readsDetailedStatus = client == ClientBuild.Current || version is not ("0.1.0" or "0.2.0");
        Assert.Equal(readsDetailedStatus ? "ConditionFailed" : "AlreadyExists", statuses);
    }

    // The program for 0.2.0 is not tested, because its client throws if it is registered twice for dependency injection.
    [Theory]
    [InlineData("0.1.0", ClientBuild.Released)]
    [InlineData("0.1.0", ClientBuild.Current)]
    [MemberData(nameof(ProgramsSince), "0.3.0")]
    public async Task Second_AddDaprDynamoClient_call_replaces_the_address(string version, ClientBuild client) =>
        Assert.Equal("created True", await new OldProgram(version, client).RunAsync("RegisterTwice", Node));

    [Theory]
    [MemberData(nameof(ProgramsSince), "0.2.0")]
    public async Task Old_program_can_use_locks_updates_batches_watches_and_cache(string version, ClientBuild client)
    {
        var program = new OldProgram(version, client);

        Assert.Equal("rival False, mine, expires True, stale False, released True", await program.RunAsync("HoldLock", Node));
        Assert.Equal("counted 5", await program.RunAsync("CountConcurrently", Node));
        Assert.Equal("created True, sum 3, watched /a, deleted 2", await program.RunAsync("BatchListWatch", Node));
        Assert.Equal("cached page", await program.RunAsync("Cache", Node));
    }

    [Theory]
    [MemberData(nameof(ProgramsSince), "0.3.0")]
    public async Task Old_program_can_use_leases_siblings_expiries_and_diagnostics(string version, ClientBuild client)
    {
        var program = new OldProgram(version, client);

        Assert.Equal("held True, rival False, successor True", await program.RunAsync("LeaseLock", Node));
        Assert.Equal("coverage True, 1 expiring, sum 3", await program.RunAsync("CopySiblings", Node));
        Assert.Equal("read 2, kept True", await program.RunAsync("KeepExpiry", Node));
        Assert.Equal("NotApplied", await program.RunAsync("ReadOutcome", Node));
        Assert.Equal("diagnosed node-1, checked node-1", await program.RunAsync("ReadDiagnostics", Node));
    }

    [Theory]
    [MemberData(nameof(ProgramsSince), "0.4.0")]
    public async Task Old_program_can_use_transactions_folders_and_reports(string version, ClientBuild client)
    {
        var program = new OldProgram(version, client);

        Assert.Equal("opened True, again False, 7 and 3", await program.RunAsync("Transact", Node));
        Assert.Equal("1 folder of 2, lost 0", await program.RunAsync("ListFolderAndReports", Node));
    }

    [Theory]
    [MemberData(nameof(ProgramsSince), "0.5.0")]
    public async Task Old_program_can_read_problems_and_the_upgrade(string version, ClientBuild client) =>
        Assert.Equal("3 lists, can go back False", await new OldProgram(version, client).RunAsync("ReadProblemsAndUpgrade", Node));

    [Theory]
    [MemberData(nameof(ProgramsSince), "0.6.0")]
    public async Task Old_program_can_increment_and_patch(string version, ClientBuild client) =>
        Assert.Equal("1 2 3, above-max at 1", await new OldProgram(version, client).RunAsync("IncrementAndPatch", Node));

    /// <summary>A cluster of current nodes that the tests share.</summary>
    public sealed class ThreeNodes : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(3);

        public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();
    }
}
