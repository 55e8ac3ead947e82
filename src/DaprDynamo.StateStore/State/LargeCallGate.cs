using System.Threading.RateLimiting;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Makes large writes take turns in a process with little memory. A write that is being sent needs several times its size, for base64, JSON
/// and HTTP; a waiting one needs only its message.
/// </summary>
/// <param name="memoryBytes">The memory that the process may use.</param>
internal sealed class LargeCallGate(long memoryBytes) : Interceptor, IDisposable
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

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        var sizeBytes = ((IMessage)request).CalculateSize();
        return sizeBytes < UnitSizeBytes
            ? continuation(request, context)
            : RunAsync(sizeBytes, () => continuation(request, context), context.CancellationToken);
    }

    public void Dispose() => _limiter.Dispose();

    /// <summary>Runs a call in its turn. One that exceeds the whole budget runs alone.</summary>
    /// <exception cref="RpcException">Too many large calls are waiting.</exception>
    internal async Task<T> RunAsync<T>(int sizeBytes, Func<Task<T>> call, CancellationToken cancellationToken)
    {
        using var turn = await _limiter.AcquireAsync(Math.Min(sizeBytes / UnitSizeBytes, _maxActiveUnits), cancellationToken);
        return turn.IsAcquired
            ? await call()
            : throw StateErrors.Unavailable("The state store has too little memory for more large writes. Nothing was changed.");
    }

    private static int UnitsIn(long memoryBytes, int memoryPerUnit) => (int)Math.Clamp(memoryBytes / memoryPerUnit, 1, int.MaxValue);
}
