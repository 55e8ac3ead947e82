using DaprDynamo.Cluster.Membership;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

public sealed class RingEpochTests
{
    /// <summary>A node that has fenced off the earlier epochs would otherwise reject its peers' requests until its next restart.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Epoch_advances_although_a_restored_member_has_forgotten_a_step(bool isDuringStartupCheck)
    {
        var node = await IdleNode.CreateAsync();
        var options = node.Members.Options;
        await using var store = new MemoryRecordStore(options.Settings.Space);
        var table = await OpenAsync();
        var restored = table.Current.Members["node-2"];
        await table.MergeAsync([restored.WithNextRingChangeStep()]);
        var epoch = table.Current.RingEpoch;
        table = isDuringStartupCheck ? await OpenAsync() : table;
        Assert.Equal(!isDuringStartupCheck, table.Recovery.State.HasCompletedCheck);

        await table.MergeAsync([restored.WithNextVersion().WithNextVersion()]);
        table.Recovery.Apply(static state => state.WithCompletedCheck());
        await table.FlushAsync();

        Assert.Equal(epoch + 1, table.Current.RingEpoch);

        Task<MemberTable> OpenAsync() =>
            MemberTable.OpenAsync(options, store, node.Time, node.Violations, NullLogger.Instance, CancellationToken.None);
    }
}
