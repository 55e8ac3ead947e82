using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Transport.Links;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.TestKit.Processes;

/// <summary>
/// Holds the partition transfers of the nodes in a child process, so that a join stays in progress until the test has observed it.
/// </summary>
/// <remarks>The processes share a file, whose length is the number of partitions allowed. Without the file, the gate is open.</remarks>
public sealed class TransferGate : IDisposable
{
    internal const string FileVariable = "DYNAMO_TEST_TRANSFER_GATE";

    private readonly TempFolder _folder = new();

    /// <summary>The environment variables that install the gate in a child process.</summary>
    public IReadOnlyDictionary<string, string> Variables => new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location,
        [FileVariable] = FilePath,
    };

    private string FilePath => Path.Combine(_folder.Path, "gate");

    /// <summary>Holds each node once it has copied this many partitions in total. Requests in flight can add a few more.</summary>
    public void HoldAfter(int partitions) => File.WriteAllBytes(FilePath, new byte[partitions]);

    /// <summary>Lets all transfers continue.</summary>
    public void Open() => File.Delete(FilePath);

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    /// <summary>Adds the gate to a host in the child process.</summary>
    internal static void Install(IServiceCollection services) => services.AddSingleton<IReplicaTransport>(
        provider => new GatedTransport(provider.GetRequiredService<PeerLinks>(), Environment.GetEnvironmentVariable(FileVariable)!));

    private sealed class GatedTransport(IReplicaTransport inner, string path) : IReplicaTransport
    {
        private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

        private int _copiedPartitions;

        public string? NotReadyReason => inner.NotReadyReason;

        public Task<PeerResponse> SendAsync(
            MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken) => request is PullRecords
            ? PullAsync(target, request, deadline.Remaining(TimeProvider.System), cancellationToken)
            : inner.SendAsync(target, request, deadline, cancellationToken);

        private async Task<PeerResponse> PullAsync(
            MemberRecord target, PeerRequest request, TimeSpan timeout, CancellationToken cancellationToken)
        {
            while (new FileInfo(path) is { Exists: true } file && Volatile.Read(ref _copiedPartitions) >= file.Length)
            {
                await Task.Delay(CheckInterval, cancellationToken);
            }

            var response = await inner.SendAsync(target, request, Deadline.After(timeout, TimeProvider.System), cancellationToken);
            if (response is RecordsPulled { IsLastPage: true })
            {
                Interlocked.Increment(ref _copiedPartitions);
            }

            return response;
        }
    }
}
