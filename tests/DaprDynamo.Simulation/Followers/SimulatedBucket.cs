using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Followers;

/// <summary>Files in memory. A request can fail before or after it has taken effect, and may first stay silent until its timeout.</summary>
internal sealed class SimulatedBucket(Random random)
{
    private static readonly TimeSpan LatencyMean = TimeSpan.FromMilliseconds(50);

    // The three attempts of the tool's requests.
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(90);

    internal SortedDictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>The probability that a request fails.</summary>
    internal double FailureRate { get; set; }

    /// <summary>The number of increments that were stored although their upload has failed.</summary>
    internal int UncertainUploadCount { get; private set; }

    /// <param name="clock">The clock of the connecting process; null for requests that take no time and never fail.</param>
    internal IBackupStore Connect(TimeProvider? clock) => new Connection(this, clock);

    private async Task<T> RequestAsync<T>(TimeProvider? clock, Func<bool, T> apply, CancellationToken cancellationToken)
    {
        if (clock is null)
        {
            return apply(false);
        }

        await Task.Delay(random.Exponential(LatencyMean), clock, cancellationToken);
        if (!random.Chance(FailureRate))
        {
            return apply(false);
        }

        _ = random.Chance(0.5) ? apply(true) : default;
        await Task.Delay(random.Chance(0.2) ? SilenceTimeout : LatencyMean, clock, cancellationToken);
        throw new IOException("The request has failed.");
    }

    private sealed class Connection(SimulatedBucket bucket, TimeProvider? clock) : IBackupStore
    {
        public string LocationOf(string name) => name;

        public Task<IPendingFile> CreateAsync(string name, CancellationToken cancellationToken) => bucket.RequestAsync<IPendingFile>(
            clock,
            _ => new Upload(content => bucket.RequestAsync(clock, isLost => Store(name, content, isLost), cancellationToken)),
            cancellationToken);

        public async Task<Stream> OpenAsync(string name, CancellationToken cancellationToken) => new MemoryStream(
            await bucket.RequestAsync(clock, _ => bucket.Files.GetValueOrDefault(name), cancellationToken)
            ?? throw new FileNotFoundException());

        public Task<List<StoredFile>> ListAsync(string prefix, CancellationToken cancellationToken) => bucket.RequestAsync(
            clock,
            _ => bucket.Files.Where(file => file.Key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(static file => new StoredFile(file.Key, file.Value.Length)).ToList(),
            cancellationToken);

        public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
            bucket.RequestAsync(clock, _ => bucket.Files.Remove(name), cancellationToken);

        public Task<List<UnfinishedFile>> ListUnfinishedAsync(CancellationToken cancellationToken) =>
            Task.FromResult<List<UnfinishedFile>>([]);

        public Task DeleteUnfinishedAsync(UnfinishedFile file, CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose()
        {
        }

        private byte[] Store(string name, byte[] content, bool isResponseLost)
        {
            bucket.UncertainUploadCount += isResponseLost && IncrementName.Parse(name) is not null ? 1 : 0;
            return bucket.Files[name] = content;
        }
    }

    private sealed class Upload(Func<byte[], Task> commit) : MemoryStream, IPendingFile
    {
        Stream IPendingFile.Stream => this;

        public Task CommitAsync() => commit(ToArray());
    }
}
