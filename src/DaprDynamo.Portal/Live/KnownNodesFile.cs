using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Persists the members' addresses in <c>nodes.json</c>, so that a restarted portal can find the cluster when all configured seeds are
/// down. A missing or unreadable file is treated as empty. A hanging disk delays the caller for a limited time.
/// </summary>
internal sealed class KnownNodesFile(PortalOptions options, ILogger<KnownNodesFile> logger)
{
    // The name under which the cluster ID is stored among the node entries. Earlier releases skip this entry, because its name is not a
    // valid node ID and its value is not an address.
    private const string ClusterIdPropertyName = "$clusterId";

    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(2);

    private readonly string _file = Path.Combine(options.EffectiveDataDirectory, "nodes.json");
    private IReadOnlyList<NodeAddress>? _nodes;
    private Task<IReadOnlyList<NodeAddress>>? _loading;
    private Task _saving = Task.CompletedTask;

    /// <summary>Returns the last saved members.</summary>
    internal async Task<IReadOnlyList<NodeAddress>> ReadAsync(CancellationToken cancellationToken)
    {
        if (_loading is null)
        {
            _loading = Task.Run(() => LoadAsync(cancellationToken), cancellationToken);
            await WaitForDiskAsync(_loading, cancellationToken);
        }

        return _nodes ?? (_loading.IsCompleted ? await _loading : []);
    }

    /// <summary>Saves the members if they have changed. Their order does not matter.</summary>
    internal async Task WriteAsync(IEnumerable<NodeAddress> nodes, CancellationToken cancellationToken)
    {
        List<NodeAddress> next = [.. nodes.OrderBy(node => node.Name, StringComparer.Ordinal)];
        var saved = await ReadAsync(cancellationToken);

        // Skip the write while the previous one hangs. The caller offers the members again after each poll.
        if (!options.RememberNodes || !_saving.IsCompleted || next.SequenceEqual(saved))
        {
            return;
        }

        _nodes = next;
        _saving = Task.Run(() => SaveAsync(next, cancellationToken), cancellationToken);
        await WaitForDiskAsync(_saving, cancellationToken);
    }

    private static async Task WaitForDiskAsync(Task operation, CancellationToken cancellationToken) =>
        await operation.WaitAsync(DiskTimeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task SaveAsync(List<NodeAddress> next, CancellationToken cancellationToken)
    {
        try
        {
            Directory.CreateDirectory(options.EffectiveDataDirectory);
            // Write a temporary file and rename it, so that a crash cannot leave a partial file.
            var temporaryPath = _file + ".new";
            var entries = next.ToDictionary(node => node.Name, string? (node) => node.Uri.OriginalString);
            entries[ClusterIdPropertyName] = next.FirstOrDefault()?.ClusterId;
            await File.WriteAllTextAsync(temporaryPath, JsonSerializer.Serialize(entries), cancellationToken);
            File.Move(temporaryPath, _file, overwrite: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning("Failed to save the members' addresses to nodes.json: {Failure}", failure.Message);
        }
    }

    private async Task<IReadOnlyList<NodeAddress>> LoadAsync(CancellationToken cancellationToken)
    {
        if (!options.RememberNodes || !File.Exists(_file))
        {
            return [];
        }

        try
        {
            var nodes = JsonSerializer.Deserialize<Dictionary<string, Uri>>(await File.ReadAllTextAsync(_file, cancellationToken)) ?? [];
            var clusterId = nodes.GetValueOrDefault(ClusterIdPropertyName)?.OriginalString;
            return
            [
                .. nodes.Where(node => IsAddress(node.Value))
                    .Select(node => new NodeAddress(node.Key, node.Value) { ClusterId = clusterId })
                    .OrderBy(node => node.Name, StringComparer.Ordinal),
            ];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            logger.LogWarning("Failed to read the members' addresses from nodes.json: {Failure}", failure.Message);
            return [];
        }
    }

    private static bool IsAddress(Uri? address) =>
        address?.IsAbsoluteUri == true && (address.Scheme == Uri.UriSchemeHttp || address.Scheme == Uri.UriSchemeHttps);
}
