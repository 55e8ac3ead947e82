using DaprDynamo.StateStore.State;
using Grpc.Core;
using Xunit;

namespace DaprDynamo.HostTests.StateStore;

public sealed class LargeCallGateTests
{
    private const int MiB = 1024 * 1024;

    [Fact]
    public async Task Small_process_sends_one_large_write_at_a_time_and_bounds_those_that_wait()
    {
        using var gate = new LargeCallGate(128 * MiB);
        var response = new TaskCompletionSource();
        var startedCount = 0;

        var calls = Enumerable.Range(0, 9).Select(_ => gate.RunAsync(4 * MiB, SendAsync, default)).ToList();
        var rejection = await Assert.ThrowsAsync<RpcException>(() => gate.RunAsync(4 * MiB, SendAsync, default));

        Assert.Equal((1, StatusCode.Unavailable), (startedCount, rejection.StatusCode));
        response.SetResult();
        await Task.WhenAll(calls);
        await gate.RunAsync(64 * MiB, SendAsync, default);
        Assert.Equal(10, startedCount);

        Task SendAsync()
        {
            Interlocked.Increment(ref startedCount);
            return response.Task;
        }
    }

    [Fact]
    public async Task Cancelled_call_returns_at_once_but_keeps_its_turn_until_its_write_ends()
    {
        using var gate = new LargeCallGate(128 * MiB);
        using var caller = new CancellationTokenSource();
        var response = new TaskCompletionSource();
        var abandoned = gate.RunAsync(4 * MiB, () => response.Task, caller.Token);

        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
        var next = gate.RunAsync(4 * MiB, static () => Task.CompletedTask, default);

        Assert.False(next.IsCompleted);
        response.SetResult();
        await next;
    }
}
