using DaprDynamo.Backup.Chains;

namespace DaprDynamo.Backup.Archives;

/// <summary>Opens a chain's increments ahead of their reader, several at a time, because each costs a round trip to S3.</summary>
/// <param name="newestFirst">The files that the reader may ask for.</param>
internal sealed class IncrementFetcher(IBackupStore store, IEnumerable<IncrementName> newestFirst, CancellationToken cancellationToken)
    : IAsyncDisposable
{
    // Each open file holds up to 4 MiB.
    private const int MaxOpenCount = 16;

    private readonly Queue<IncrementName> _waiting = new(newestFirst);
    private readonly Queue<(IncrementName Name, Task<Stream> Opening)> _started = new();
    private readonly CancellationTokenSource _abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

    /// <summary>Opens a file that is older than the previous one. The files in between are of another branch, and are dropped.</summary>
    /// <exception cref="IOException">The file is missing, or cannot be read.</exception>
    internal async Task<Stream> OpenAsync(IncrementName name)
    {
        for (StartMore(); _started.TryPeek(out var next) && next.Name.Moment >= name.Moment; StartMore())
        {
            _started.Dequeue();
            if (next.Name == name)
            {
                return await next.Opening;
            }

            await DropAsync(next.Opening);
        }

        throw new FileNotFoundException();
    }

    public async ValueTask DisposeAsync()
    {
        _abort.CancelHere();
        foreach (var (_, opening) in _started)
        {
            await DropAsync(opening);
        }

        _abort.Dispose();
    }

    private static async Task DropAsync(Task<Stream> opening)
    {
        await opening.QuietlyAsync();
        await (opening.IsCompletedSuccessfully ? (await opening).DisposeAsync() : ValueTask.CompletedTask);
    }

    private void StartMore()
    {
        while (_started.Count < MaxOpenCount && _waiting.TryDequeue(out var name))
        {
            _started.Enqueue((name, StartAsync(name)));
        }

        async Task<Stream> StartAsync(IncrementName name) => await store.OpenAsync(name.ToString(), _abort.Token);
    }
}
