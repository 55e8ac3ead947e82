using DaprDynamo.Backup.Formats;
using DaprDynamo.Portal.Keys;

namespace DaprDynamo.Portal.Transfers;

/// <summary>What a user wants to download.</summary>
/// <param name="Prefix">The prefix of the keys; empty for all keys.</param>
/// <param name="Format">The format of an export; null for a backup.</param>
public sealed record DownloadRequest(string Prefix, DataFormat? Format)
{
    /// <summary>The properties that become the columns of a CSV export; empty for whole values.</summary>
    public IReadOnlyList<string> Columns { get; init; } = [];

    /// <summary>The query, with a value filter, that selects the keys of an export; null for all keys with the prefix.</summary>
    public KeyQuery? Matches { get; init; }

    /// <summary>Whether a backup may be taken although replicas are unreachable. The file is then marked.</summary>
    public bool AcceptsDegradedCluster { get; init; }

    /// <summary>Whether a backup may be taken although the state of one moment cannot be had. The file is then marked.</summary>
    public bool AcceptsInconsistency { get; init; }
}

/// <summary>
/// Connects a page with the browser's request for a file. The browser saves the file by itself and tells the page nothing, so the endpoint
/// reports its progress and outcome here. Thread-safe.
/// </summary>
internal sealed class Download(DownloadRequest request)
{
    private readonly TaskCompletionSource<TransferOutcome> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _stopRequest = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string _status = "Starting";

    /// <summary>The unguessable ID in the download's URL.</summary>
    internal string Id { get; } = System.Security.Cryptography.RandomNumberGenerator.GetHexString(32, lowercase: true);

    /// <summary>The URL from which the browser gets the file, relative to the portal's base URL.</summary>
    internal string Url => $"{DownloadEndpoint.Path}/{Id}";

    internal DownloadRequest Request => request;

    /// <summary>The progress, or the reason for a wait.</summary>
    internal string Status
    {
        get => _status;
        set => _status = value;
    }

    /// <summary>Completes when the file has been sent, or the download has failed.</summary>
    internal Task<TransferOutcome> Outcome => _outcome.Task;

    /// <summary>Completes if the user stops the download on the page.</summary>
    internal Task StopRequest => _stopRequest.Task;

    internal void Stop() => _stopRequest.TrySetResult();

    internal void Complete(TransferOutcome outcome) => _outcome.TrySetResult(outcome);
}
