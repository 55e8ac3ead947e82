using System.Runtime.Versioning;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>A write that the sidecar has abandoned at a paused node does not overtake a later one.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(StateStoreFixture.Collection)]
public sealed class LateStateWriteTests(StateStoreFixture cluster) : IDisposable
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Long = TimeSpan.FromHours(1);

    private readonly TempFolder _folder = new();
    private readonly PausedNodeHandler _node = new();
    private readonly FakeTimeProvider _time = new();
    private readonly string _key = NewKey();
    private readonly string _other = NewKey();

    public static TheoryData<string> Calls => ["Set", "Delete", "BulkSet", "BulkDelete", "Transact"];

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Next_write_of_a_key_waits_for_the_running_attempt_of_a_cancelled_call(string call)
    {
        var abandoned = new AbandonedWrites(_time) { AttemptTime = Long };
        await using var store = await TestStateStore.StartAsync(_folder.Path, _node, abandoned);
        using var sidecar = await ConnectAsync(store);
        await CancelAtPausedNodeAsync(sidecar, call, abandoned);

        var newer = sidecar.TransactAsync(Set(_key, "newer"), Set(_other, "newer"));
        await sidecar.BulkSetAsync(Set(NewKey(), "unrelated"), Set(NewKey(), "unrelated"));

        Assert.Equal(1, _node.PassedWriteCount);
        await _node.WakeAsync();
        await newer.WithTimeoutAsync();
        Assert.Equal("newer", await sidecar.ReadAsync(_key));
    }

    [Fact]
    public async Task Next_write_continues_when_the_limit_has_passed_and_is_not_overtaken()
    {
        var abandoned = new AbandonedWrites(_time) { AttemptTime = Short };
        await using var store = await TestStateStore.StartAsync(_folder.Path, _node, abandoned);
        using var sidecar = await ConnectAsync(store);
        await CancelAtPausedNodeAsync(sidecar, "Transact", abandoned);

        var newer = sidecar.SetAsync(_key, "newer");
        await _node.WaitUntilLimitsHavePassedAsync();
        await Poll.UntilAsync(() => AdvanceAndCheck(newer), () => "The write still waits.");

        await newer;
        await AssertNotOvertakenAsync();
    }

    [Theory]
    [MemberData(nameof(Calls))]
    [Trait("Tier", "CI")]
    public async Task Write_past_its_deadline_does_not_overtake_one_through_another_state_store(string call)
    {
        var abandoned = new AbandonedWrites(TimeProvider.System) { AttemptTime = Long };
        await using var store = await TestStateStore.StartAsync(_folder.Path, _node, abandoned);
        using var sidecar = await ConnectAsync(store);
        _node.HoldsWrites = true;

        // On a busy machine, the deadline can pass before the write is sent.
        for (var timeout = Short; _node.Held.Count == 0; timeout *= 2)
        {
            await Assert.ThrowsAsync<RpcException>(() => SendOlderAsync(sidecar, call, new(deadline: DateTime.UtcNow + timeout)));
        }

        await _node.WaitUntilLimitsHavePassedAsync();
        await cluster.Sidecar.SetAsync(_key, "newer");

        await AssertNotOvertakenAsync();
    }

    [Fact]
    public async Task Restarted_state_store_waits_for_the_limits_of_the_earlier_process()
    {
        var abandoned = new AbandonedWrites(new FakeTimeProvider()) { AttemptTime = Short };
        await using (var earlier = await TestStateStore.StartAsync(_folder.Path, _node, abandoned))
        {
            using var earlierSidecar = await ConnectAsync(earlier);
            await CancelAtPausedNodeAsync(earlierSidecar, "Transact", abandoned);
        }

        using var node = new PausedNodeHandler();
        await using var store = await TestStateStore.StartAsync(_folder.Path, node, new AbandonedWrites(_time) { AttemptTime = Short });
        using var sidecar = store.Connect();
        var newer = sidecar.SetAsync(_key, "newer");
        await sidecar.GetAsync(_other);
        await _node.WaitUntilLimitsHavePassedAsync();

        Assert.Equal(0, node.PassedWriteCount);
        _time.Advance(Short);
        await newer.WithTimeoutAsync();
        await AssertNotOvertakenAsync();
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Write_succeeds_on_a_cluster_that_is_slower_than_the_limit_of_an_attempt(string call)
    {
        await cluster.Sidecar.SetAsync(_key, "before");

        // The first attempt's limit has passed when it arrives, however fast the machine is.
        var abandoned = new AbandonedWrites(TimeProvider.System) { AttemptTime = -Short };
        await using var store = await TestStateStore.StartAsync(_folder.Path, _node, abandoned);
        using var sidecar = await ConnectAsync(store);

        await SendOlderAsync(sidecar, call, options: default);

        Assert.True(_node.PassedWriteCount > 1);
        Assert.NotEqual("before", await sidecar.ReadAsync(_key));
    }

    [Fact]
    public async Task Write_succeeds_after_the_cluster_time_has_jumped_ahead()
    {
        var isBeforeJump = true;
        var handler = new InterceptingHandler(async (_, send) =>
        {
            var response = await send();
            if (Volatile.Read(ref isBeforeJump))
            {
                response.Headers.Remove(KeyApi.ClusterTimeHeader);
                response.Headers.Add(KeyApi.ClusterTimeHeader, "1000");
            }

            return response;
        });
        await using var store = await TestStateStore.StartAsync(_folder.Path, handler);
        using var sidecar = await ConnectAsync(store);
        await sidecar.GetAsync(_key);
        Volatile.Write(ref isBeforeJump, false);

        await sidecar.SetAsync(_key, "1");

        Assert.Equal("1", await sidecar.ReadAsync(_key));
    }

    public void Dispose()
    {
        _node.Dispose();
        _folder.Dispose();
    }

    private bool AdvanceAndCheck(Task write)
    {
        _time.Advance(Short);
        return write.IsCompleted;
    }

    private async Task<FakeSidecar> ConnectAsync(TestStateStore store)
    {
        var sidecar = store.Connect();
        await sidecar.InitAsync(cluster.NodeAddress);
        return sidecar;
    }

    private Task SendOlderAsync(FakeSidecar sidecar, string call, CallOptions options) => call switch
    {
        "Set" => sidecar.Grpc.SetAsync(Set(_key, "older"), options).ResponseAsync,
        "Delete" => sidecar.Grpc.DeleteAsync(Delete(_key), options).ResponseAsync,
        "BulkSet" => sidecar.Grpc.BulkSetAsync(new BulkSetRequest { Items = { Set(_other, "older"), Set(_key, "older") } }, options)
            .ResponseAsync,
        "BulkDelete" => sidecar.Grpc.BulkDeleteAsync(new BulkDeleteRequest { Items = { Delete(_other), Delete(_key) } }, options)
            .ResponseAsync,
        _ => sidecar.TransactAsync(options, Set(_other, "older"), Set(_key, "older")),
    };

    private async Task CancelAtPausedNodeAsync(FakeSidecar sidecar, string call, AbandonedWrites abandoned)
    {
        _node.HoldsWrites = true;
        using var cancellation = new CancellationTokenSource();
        var older = SendOlderAsync(sidecar, call, new(cancellationToken: cancellation.Token));
        await Poll.UntilAsync(() => _node.Held.Count > 0, () => "The write was not sent.");
        await cancellation.CancelAsync();
        await Assert.ThrowsAsync<RpcException>(() => older);
        await Poll.UntilAsync(() => abandoned.UnsettledCount > 0, () => "The state store did not notice the cancellation.");
        _node.HoldsWrites = false;
    }

    private async Task AssertNotOvertakenAsync()
    {
        var responses = await _node.WakeAsync();

        Assert.Equal("newer", await cluster.Sidecar.ReadAsync(_key));
        Assert.Contains(responses, static body => body.Contains(ProblemTypes.TooLate, StringComparison.Ordinal));
    }
}
