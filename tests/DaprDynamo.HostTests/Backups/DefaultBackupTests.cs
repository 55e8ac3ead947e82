using DaprDynamo.Backup.Files;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Node.Access;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests that a backup is of one moment, unless the operator has accepted less.</summary>
public sealed class DefaultBackupTests(ScopedCluster cluster) : IClassFixture<ScopedCluster>
{
    private const string Option = "--allow-inconsistent";

    private readonly string _prefix = $"in/{NewPrefix()}";

    [Theory]
    [InlineData("writer", false)]
    [InlineData("writer", true)]
    [InlineData("operator", true)]
    public async Task Backup_without_options_is_of_one_moment(string name, bool isThroughPortal)
    {
        using var tool = await CreateToolAsync(name, isThroughPortal);

        var backup = (await tool.RunAsync("backup", tool.Folder, "--prefix", _prefix, "--json")).ShouldSucceed();

        Assert.NotNull(backup.Json.GetProperty("consistentAt").GetString());
        (await tool.RunAsync("verify", tool.Folder)).ShouldSucceed();
    }

    [Theory]
    [InlineData("--json", false)]
    [InlineData("--json", true)]
    [InlineData("--allow-degraded", false)]
    public async Task Backup_without_a_moment_saves_nothing_and_names_the_option(string option, bool isThroughPortal)
    {
        using var tool = await CreateToolAsync("reader", isThroughPortal);

        var result = (await tool.RunAsync("backup", tool.Folder, "--prefix", _prefix, option)).ShouldEndWith(ExitCodes.Failed);

        Assert.Contains(Option, result.Messages, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(tool.Folder));
    }

    [Fact]
    public async Task Accepted_backup_without_a_moment_is_marked_and_fails_verification()
    {
        using var tool = await CreateToolAsync("reader", isThroughPortal: false);

        var backup = (await tool.RunAsync("backup", tool.Folder, "--prefix", _prefix, Option, "--json")).ShouldSucceed().Json;

        await using var file = File.OpenRead(backup.GetProperty("file").GetString()!);
        Assert.True(await new BackupFileReader(file).VerifyAsync() is { KeyCount: 1, ConsistentAt: null, NotConsistentReason: not null });
        (await tool.RunAsync("verify", tool.Folder, "--allow-degraded")).ShouldEndWith(ExitCodes.Failed);
        (await tool.RunAsync("verify", tool.Folder, Option)).ShouldSucceed();
    }

    private async Task<ToolRun> CreateToolAsync(string name, bool isThroughPortal)
    {
        var client = new DaprDynamoClient(cluster.As("api"), LongTimeouts.Client with { BaseAddress = cluster.Node.Address });
        await client.OverwriteAsync($"{_prefix}a", 1);
        return new(
            (ClusterConnectionSettings.AddressVariable, (isThroughPortal ? cluster.PortalAddress : cluster.Node.Address).ToString()),
            (ClusterConnectionSettings.ApiTokenVariable, ScopedCluster.TokenOf(name)));
    }
}
