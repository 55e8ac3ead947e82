using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.HostTests.Backups;

/// <summary>
/// Interrupts a transfer at one of its steps. A step is a request to the key API or a write to the transfer's file. Steps run one at a
/// time, so none is still in progress when the transfer is interrupted.
/// </summary>
/// <param name="interruptedStep">The number of the step, counting from 1.</param>
/// <param name="takesEffect">Whether the step takes effect first. A request then loses its response, and a write stores half.</param>
/// <param name="killsTool">Whether the tool dies, so that no later step happens. Otherwise only this step fails, as if a node died.</param>
internal sealed class Interruption(int interruptedStep, bool takesEffect, bool killsTool) : DelegatingHandler(new SocketsHttpHandler())
{
    private readonly SemaphoreSlim _turn = new(1);
    private readonly CancellationTokenSource _kill = new();
    private int _stepCount;

    /// <summary>Whether the transfer has reached the step.</summary>
    internal bool HasHappened => _stepCount >= interruptedStep;

    /// <summary>The token for the transfer, which is cancelled when the tool dies.</summary>
    internal CancellationToken Killed => _kill.Token;

    /// <summary>Returns a stream whose writes are steps. It also keeps the written bytes in memory.</summary>
    internal MemoryStream Wrap(Stream file) => new InterruptedStream(this, file);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (!request.RequestUri!.AbsolutePath.StartsWith(KeyApi.Path, StringComparison.Ordinal))
        {
            return await base.SendAsync(request, cancellationToken);
        }

        HttpResponseMessage? response = null;
        if (await TryRunStepAsync(async _ => response = await SendAndBufferAsync(request)))
        {
            return response!;
        }

        response?.Dispose();
        throw new HttpRequestException(HttpRequestError.ResponseEnded, "The connection was lost.");
    }

    protected override void Dispose(bool disposing)
    {
        _turn.Dispose();
        _kill.Dispose();
        base.Dispose(disposing);
    }

    private async Task<HttpResponseMessage> SendAndBufferAsync(HttpRequestMessage request)
    {
        var response = await base.SendAsync(request, CancellationToken.None);
        await response.Content.LoadIntoBufferAsync();
        return response;
    }

    /// <param name="step">Executes the step. Its argument is true if the step is the interrupted one.</param>
    /// <returns>False if the step was interrupted, or the tool is dead.</returns>
    private async Task<bool> TryRunStepAsync(Func<bool, Task> step)
    {
        await _turn.WaitAsync();
        try
        {
            if (_kill.IsCancellationRequested)
            {
                return false;
            }

            _stepCount++;
            var isInterrupted = _stepCount == interruptedStep;
            await (takesEffect || !isInterrupted ? step(isInterrupted) : Task.CompletedTask);
            await (killsTool && isInterrupted ? _kill.CancelAsync() : Task.CompletedTask);
            return !isInterrupted;
        }
        finally
        {
            _turn.Release();
        }
    }

    private sealed class InterruptedStream(Interruption steps, Stream file) : MemoryStream
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (!await steps.TryRunStepAsync(isInterrupted => StoreAsync(isInterrupted ? buffer[..(buffer.Length / 2)] : buffer)))
            {
                throw new IOException("The write was interrupted.");
            }
        }

        private async Task StoreAsync(ReadOnlyMemory<byte> bytes)
        {
            await file.WriteAsync(bytes);
            await base.WriteAsync(bytes);
        }
    }
}
