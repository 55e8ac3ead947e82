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
    public static TheoryData<string, ClientBuild> Programs
    {
        get
        {
            var programs = new TheoryData<string, ClientBuild>();
            foreach (var release in Release.All)
            {
                programs.Add(release.Version, ClientBuild.Released);
                programs.Add(release.Version, ClientBuild.Current);
            }

            return programs;
        }
    }

    private Uri Node => nodes.Cluster[1].Address;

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
        var program = new OldProgram(version, client);
        var key = Guid.NewGuid().ToString("N");
        // Read the events once before the write, because a node records telemetry events only after a reader has asked for them.
        await program.RunAsync("ReadEvents", Node, key);
        using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(Node, $"/v1/{key}"));
        request.Content = JsonContent.Create(new { value = 1 });
        request.Headers.Add("If-Match", "*");
        using var response = await nodes.Cluster.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.PreconditionFailed, response.StatusCode);

        var statuses = "";
        await Poll.UntilAsync(
            async () =>
            {
                statuses = await program.RunAsync("ReadEvents", Node, key);
                return statuses.Length > 0;
            },
            () => nodes.Cluster.Output(20));

        Assert.Equal(client == ClientBuild.Current ? "ConditionFailed" : "AlreadyExists", statuses);
    }

    // Only the program for 0.1.0 is tested, because the 0.2.0 client throws if it is registered twice for dependency injection.
    [Theory]
    [InlineData(ClientBuild.Released)]
    [InlineData(ClientBuild.Current)]
    public async Task Second_AddDaprDynamoClient_call_replaces_the_address(ClientBuild client) =>
        Assert.Equal("created True", await new OldProgram("0.1.0", client).RunAsync("RegisterTwice", Node));

    [Theory]
    [InlineData(ClientBuild.Released)]
    [InlineData(ClientBuild.Current)]
    public async Task Program_built_for_release_0_2_0_can_use_locks_updates_batches_watches_and_cache(ClientBuild client)
    {
        var program = new OldProgram("0.2.0", client);

        Assert.Equal("rival False, mine, expires True, stale False, released True", await program.RunAsync("HoldLock", Node));
        Assert.Equal("counted 5", await program.RunAsync("CountConcurrently", Node));
        Assert.Equal("created True, sum 3, watched /a, deleted 2", await program.RunAsync("BatchListWatch", Node));
        Assert.Equal("cached page", await program.RunAsync("Cache", Node));
    }

    /// <summary>A cluster of current nodes that the tests share.</summary>
    public sealed class ThreeNodes : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(3);

        public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();
    }
}
