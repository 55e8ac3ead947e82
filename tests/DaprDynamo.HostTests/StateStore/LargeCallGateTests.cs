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
        var response = new TaskCompletionSource<bool>();
        var startedCount = 0;

        var calls = Enumerable.Range(0, 9).Select(_ => gate.RunAsync(4 * MiB, SendAsync, default)).ToList();
        var rejection = await Assert.ThrowsAsync<RpcException>(() => gate.RunAsync(4 * MiB, SendAsync, default));

        Assert.Equal((1, StatusCode.Unavailable), (startedCount, rejection.StatusCode));
        response.SetResult(true);
        Assert.All(await Task.WhenAll(calls), Assert.True);
        Assert.True(await gate.RunAsync(64 * MiB, SendAsync, default));

        Task<bool> SendAsync()
        {
            Interlocked.Increment(ref startedCount);
            return response.Task;
        }
    }
}
