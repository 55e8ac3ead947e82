using System.Threading.RateLimiting;
using Grpc.Core;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Makes large writes take turns in a process with little memory. A write that is being sent needs several times its size, for base64, JSON
/// and HTTP; a waiting one needs only its message.
/// </summary>
/// <param name="memoryBytes">The memory that the process may use.</param>
internal sealed class LargeCallGate(long memoryBytes) : IDisposable
{
    private const int UnitSizeBytes = 256 * 1024;
    private const int MemoryPerActiveUnit = 32 * UnitSizeBytes;
    private const int MemoryPerWaitingUnit = 4 * UnitSizeBytes;

    private readonly int _maxActiveUnits = UnitsIn(memoryBytes, MemoryPerActiveUnit);

    private readonly ConcurrencyLimiter _limiter = new(new()
    {
        PermitLimit = UnitsIn(memoryBytes, MemoryPerActiveUnit),
        QueueLimit = UnitsIn(memoryBytes, MemoryPerWaitingUnit),
    });

    public void Dispose() => _limiter.Dispose();

    /// <summary>Runs a write in its turn. One that exceeds the whole budget runs alone.</summary>
    /// <param name="write">Keeps the turn until it ends, because it needs its memory even after the caller has given up.</param>
    /// <exception cref="RpcException">Too many large calls are waiting.</exception>
    internal Task RunAsync(int sizeBytes, Func<Task> write, CancellationToken callCancelled)
    {
        var writing = sizeBytes < UnitSizeBytes ? write() : RunInTurnAsync(sizeBytes, write, callCancelled);

        // A cancelled call returns first, because Kestrel counts a running handler against the sidecar's limit of streams.
        return writing.WaitAsync(callCancelled);
    }

    private async Task RunInTurnAsync(int sizeBytes, Func<Task> write, CancellationToken callCancelled)
    {
        using var turn = await _limiter.AcquireAsync(Math.Min(sizeBytes / UnitSizeBytes, _maxActiveUnits), callCancelled);
        if (!turn.IsAcquired)
        {
            throw StateErrors.Unavailable("The state store has too little memory for more large writes. Nothing was changed.");
        }

        await write();
    }

    private static int UnitsIn(long memoryBytes, int memoryPerUnit) => (int)Math.Clamp(memoryBytes / memoryPerUnit, 1, int.MaxValue);
}
