using System.Collections.Concurrent;

namespace DaprDynamo.Portal.Transfers;

/// <summary>
/// Holds the downloads that pages have prepared, until the browser requests them. Each URL works once, so another site cannot make a
/// browser start a scan of the cluster. Thread-safe.
/// </summary>
/// <param name="time">The clock for the time within which the browser must request a file.</param>
internal sealed class DownloadRegistry(TimeProvider time)
{
    /// <summary>The maximum number of downloads that are prepared or running. Each holds a page of a listing in memory.</summary>
    internal const int MaxDownloads = 4;

    /// <summary>The time within which the browser must request a prepared file.</summary>
    internal static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, Download> _unclaimed = new(StringComparer.Ordinal);
    private int _count;

    /// <summary>Offers a download at its URL, and waits for its outcome.</summary>
    internal async Task<TransferOutcome> OfferAsync(Download download)
    {
        var count = Interlocked.Increment(ref _count);
        try
        {
            if (count > MaxDownloads)
            {
                return new($"The portal is already sending {MaxDownloads} downloads. Try again when one has finished.", "");
            }

            _unclaimed[download.Id] = download;
            Task ended = Task.WhenAny(download.Outcome, download.StopRequest);
            await ended.WaitAsync(RequestTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Claim(download.Id) is null)
            {
                return await download.Outcome;
            }

            return new(download.StopRequest.IsCompleted ? "Stopped." : "The browser did not request the file. It may block downloads.", "");
        }
        finally
        {
            Interlocked.Decrement(ref _count);
        }
    }

    /// <summary>Takes a download out of the registry. A caller that sends the file must complete the download.</summary>
    /// <returns>Null if the ID is unknown, or has been used.</returns>
    internal Download? Claim(string id) => _unclaimed.TryRemove(id, out var download) ? download : null;
}
