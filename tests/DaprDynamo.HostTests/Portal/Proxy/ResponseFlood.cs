using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace DaprDynamo.HostTests.Portal.Proxy;

/// <summary>
/// Replaces each write of a response body with one that exceeds all socket buffers. The first write to a client that does not read
/// therefore blocks for certain, and a test need not guess when the buffers are full.
/// </summary>
internal sealed class ResponseFlood : IStartupFilter
{
    private const int WriteSizeBytes = 32 * 1024 * 1024;

    private readonly TaskCompletionSource<Task> _startedWrite = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the first write has started, and returns that write.</summary>
    internal Task<Task> StartedWrite => _startedWrite.Task;

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(async (context, proceed) =>
        {
            await using var flooding = new FloodingStream(context.Response.Body, _startedWrite);
            context.Response.Body = flooding;
            await proceed(context);
        });
        next(app);
    };

    private sealed class FloodingStream(Stream body, TaskCompletionSource<Task> startedWrite) : MemoryStream
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var write = body.WriteAsync(new byte[WriteSizeBytes], cancellationToken).AsTask();
            startedWrite.TrySetResult(write);
            return new(write);
        }

        public override Task FlushAsync(CancellationToken cancellationToken) => body.FlushAsync(cancellationToken);
    }
}
