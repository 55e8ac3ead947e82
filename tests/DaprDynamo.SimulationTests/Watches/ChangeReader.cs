using System.Collections.Concurrent;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.SimulationTests.Watches;

/// <summary>Reads a change stream in the background and records its events.</summary>
internal sealed class ChangeReader : IAsyncDisposable
{
    private readonly CancellationTokenSource _disposed = new();
    private readonly ConcurrentQueue<KeyChange> _events = new();
    private readonly TaskCompletionSource _opened = new();
    private readonly Task _reading;

    private ChangeReader(StorageNode node, Key? prefix, ChangePosition? from) =>
        _reading = ReadAsync(node.Watches.ReadChangesAsync(prefix, from, _disposed.Token));

    internal IReadOnlyList<KeyChange> Events => [.. _events];

    internal IReadOnlyList<ChangeKind> Kinds => [.. _events.Select(static change => change.Kind)];

    /// <summary>The position in the change feed from which another stream can resume; null if this stream has not sent one.</summary>
    internal ChangePosition? Position { get; private set; }

    internal bool HasGap { get; private set; }

    /// <summary>True if the stream has ended, whether or not it reported a gap (changes that it could not deliver).</summary>
    internal bool HasEnded { get; private set; }

    /// <summary>Opens a stream, and waits for its first batch or its end.</summary>
    internal static async Task<ChangeReader> OpenAsync(StorageNode node, string? prefix = null, ChangePosition? from = null)
    {
        var reader = new ChangeReader(node, prefix is null ? null : Key.FromText(prefix), from);
        await reader._opened.Task;
        return reader;
    }

    internal IReadOnlyList<KeyChange> EventsFor(Key key) => [.. _events.Where(change => change.Key == key)];

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        await _reading;
        _disposed.Dispose();
    }

    private async Task ReadAsync(IAsyncEnumerable<ChangeBatch> stream)
    {
        try
        {
            await foreach (var batch in stream)
            {
                foreach (var change in batch.Changes)
                {
                    _events.Enqueue(change);
                }

                Position = batch.ResumePosition ?? Position;
                HasGap |= batch.IsGap;
                _opened.TrySetResult();
            }
        }
        catch (OperationCanceledException) when (_disposed.IsCancellationRequested)
        {
            // Ignore the cancellation, which only means that the test has ended.
        }
        finally
        {
            HasEnded = true;
            _opened.TrySetResult();
        }
    }
}
